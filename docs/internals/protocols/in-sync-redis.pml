/*
 * A model of in-sync-set.md beside Redis and Valkey, for the checker spin. InSyncModelTest runs it.
 *
 * The primary P and the nodes V and W vote. The replica R stands for election when P has failed. P and R crash at any time. V and W may run
 * Redis, which stores config epochs but no records. V answers the questions of P, crashes, and may change once between Granary and Redis.
 *
 * Each record makes the earlier ones false. R must never win with a false record. A record is reduced to its number, which also stands for
 * its term. A question and its answer are one step.
 *
 * Each of these macros drops a rule, and the checker must then find such a winner.
 * The Java test below a macro checks the same rule in the Java code.
 *   NO_EPOCH_FOR_REDIS  Redis confirms a record that has no config epoch of its own
 *                       MixedQuorumTest#redisVotersElectNoExcludedReplica
 *   EPOCH_BY_HEARSAY    a candidate trusts its record in a config epoch in which it has not heard its primary
 *                       MixedQuorumTest#redisVotersElectNoExcludedReplica
 *   VOTER_TURNS_UNSEEN  a candidate still trusts its record when a voter has restarted as Redis
 *                       MixedQuorumTest#aVoterThatRestartsAsRedisElectsNoExcludedReplica
 *   UNFENCED_START      a nodes file without records raises no fence
 *                       InSyncSetTest#aNodesFileWithoutRecordsVoidsThem
 */

#define RECORDS   2
#define EPOCHS    2
#define NONE      255
#define P         0
#define V         1
#define W         2
#define R         3
#define MAX(a, b) ((a) > (b) -> (a) : (b))

bit redis[4];
bit turned;
byte epoch[4];         /* the config epoch of P, as the node knows it */
byte term[4];          /* the current epoch, reduced to the last record whose term it covers */
byte record[4];        /* 0 for none */
byte fence[4];
byte savedFence;       /* of V */

byte proposedIn;       /* the config epoch in which P has begun its last change */
byte heardIn = NONE;   /* the config epoch in which P itself has last told R its record */
bit knownAsRedis[3];   /* what R has last heard of a voter */

byte falseUpTo;

#define IS_VALID(n) (record[n] && record[n] >= fence[n])

inline hear(n, sender) {
    epoch[n] = MAX(epoch[n], epoch[sender]);
    term[n] = MAX(term[n], term[sender]);
    if
    :: !redis[n] && !redis[sender] -> record[n] = MAX(record[n], record[sender]); fence[n] = MAX(fence[n], fence[sender])
    :: else
    fi
}

inline hearVoter(voter) {
    hear(R, voter);
#ifndef VOTER_TURNS_UNSEEN
    heardIn = (redis[voter] && !knownAsRedis[voter] -> NONE : heardIn);
#endif
    knownAsRedis[voter] = redis[voter]
}

#ifdef NO_EPOCH_FOR_REDIS
#define FORGETS(voter) false
#else
#define FORGETS(voter) redis[voter]
#endif

#ifdef EPOCH_BY_HEARSAY
#define IS_CURRENT (heardIn != NONE)
#else
#define IS_CURRENT (heardIn == epoch[R])
#endif

inline voter(v) {
    if
    :: d_step { hear(v, P); hear(P, v) }
    :: d_step { fence[v] = savedFence }
    :: d_step { hearVoter(v) }
    :: d_step { !turned && !redis[v] -> turned = 1; redis[v] = 1; record[v] = 0; fence[v] = 0; savedFence = 0 }
    :: d_step {
        !turned && redis[v] -> turned = 1; redis[v] = 0;
#ifndef UNFENCED_START
        fence[v] = term[v] + 1; savedFence = fence[v]
#endif
    }

    /* The record is stored, even if it is void, and P acknowledges a write. */
    :: d_step {
        record[P] && (epoch[P] > proposedIn || !FORGETS(v)) ->
        hear(v, P); savedFence = fence[v]; falseUpTo = MAX(falseUpTo, record[P] - 1)
    }
    fi
}

init {
    if
    :: skip
    :: redis[V] = 1
    :: redis[W] = 1
    :: redis[V] = 1; redis[W] = 1
    fi;
    do
    :: voter(V)
    /* P restarts, and R restarts */
    :: d_step { proposedIn = epoch[P] }
    :: d_step { heardIn = NONE }
    :: d_step { hear(W, P); skip }
    :: d_step { epoch[P] < EPOCHS -> epoch[P]++ }
    :: d_step { term[P] < RECORDS -> term[P]++; record[P] = term[P]; proposedIn = epoch[P] }
    :: d_step { hear(R, P); heardIn = (IS_VALID(P) -> epoch[P] : heardIn) }

    /* both other voters elect R */
    :: d_step {
        hearVoter(V); hearVoter(W);
        assert(!IS_VALID(R) || (!IS_CURRENT && (redis[V] || redis[W])) || record[R] > falseUpTo)
    }
    od
}
