/*
 * A model of in-sync-set.md beside release 0.6, Redis and Valkey, for the checker spin. InSyncModelTest runs it.
 *
 * The primary P and the nodes V and W vote. The replica R stands for election when P has failed. P and R crash, and are upgraded and
 * downgraded, at any time. V and W may run Redis, which stores config epochs but no records. V answers the questions of P, crashes, and
 * may change once between Granary and Redis. A primary of release 0.6 may serve without a record, and may log a set that a replica of
 * that release trusts.
 *
 * Each record makes the earlier ones false, and so does a primary that serves without one. R must never win with a false record or set.
 * A record is reduced to its number, which also stands for its term. A question and its answer are one step.
 *
 * Each of these macros drops a rule, and the checker must then find such a winner.
 * The Java test below a macro checks the same rule in the Java code.
 *   NO_EPOCH_FOR_REDIS  Redis confirms a record that has no config epoch of its own
 *                       MixedQuorumTest#redisVotersElectNoExcludedReplica
 *   EPOCH_BY_HEARSAY    a candidate trusts its record in a config epoch in which it has not heard its primary
 *                       MixedQuorumTest#redisVotersElectNoExcludedReplica
 *   VOTER_TURNS_UNSEEN  a candidate still trusts its record when a voter has restarted as Redis
 *                       MixedQuorumTest#aVoterThatRestartsAsRedisElectsNoExcludedReplica
 *   UNREVOKED_SET       an upgraded primary stays in the config epoch in which it has logged a set
 *                       MixedQuorumTest#anUpgradedPrimaryRevokesItsLoggedSetsBeforeItsFirstWrite
 *   UNFENCED_START      a nodes file without records raises no fence
 *                       InSyncSetTest#aNodesFileWithoutRecordsVoidsThem
 *   UNSAVED_FENCE       a voter does not save the fence
 *                       MixedQuorumTest#aReplicaThatHasMissedAFenceIsNotElectedWithItsRecord
 */

#define RECORDS   2
#define EPOCHS    2
#define NONE      255
#define P         0
#define V         1
#define W         2
#define R         3
#define MAX(a, b) ((a) > (b) -> (a) : (b))

bit old[4];            /* the node runs release 0.6 */
bit redis[3];
bit turned;
byte epoch[4];         /* the config epoch of P, as the node knows it */
byte term[4];          /* the current epoch, reduced to the last record whose term it covers */
byte record[4];        /* 0 for none */
byte fence[4];
byte savedFence;       /* of V */

byte proposedIn;       /* the config epoch in which P has begun its last change */
bit logs;              /* P has logged a set, and has proposed no record since */
bit logged;            /* the nodes file of P says that it has logged a set */
byte heardIn = NONE;   /* the config epoch in which P itself has last told R its record */
byte setEpoch = NONE;  /* the config epoch of the logged set that R trusts */
bit knownAsRedis[3];   /* what R has last heard of a voter */

byte falseUpTo;
bit falseSet;

#define IS_REDIS(n) (n != R && redis[n % R])
#define IS_VALID(n) (record[n] && record[n] >= fence[n])

inline hear(n, sender) {
    epoch[n] = MAX(epoch[n], epoch[sender]);
    term[n] = MAX(term[n], term[sender]);
    if
    :: !IS_REDIS(n) && !IS_REDIS(sender) -> record[n] = MAX(record[n], record[sender]); fence[n] = MAX(fence[n], fence[sender])
    :: !IS_REDIS(n) && IS_REDIS(sender) && old[n] -> fence[n] = term[n] + 1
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

inline confirm(voter) {
    hear(voter, P);
#ifndef UNSAVED_FENCE
    savedFence = fence[voter]
#endif
}

#ifdef NO_EPOCH_FOR_REDIS
#define FORGETS(voter) false
#else
#define FORGETS(voter) redis[voter]
#endif

#ifdef UNREVOKED_SET
#define MUST_REVOKE false
#else
#define MUST_REVOKE logged
#endif

#ifdef EPOCH_BY_HEARSAY
#define IS_CURRENT (heardIn != NONE)
#else
#define IS_CURRENT (heardIn == epoch[R])
#endif

inline restart(n) {
    heardIn = (n == R -> NONE : heardIn);
    setEpoch = (n == R -> NONE : setEpoch);
    proposedIn = (n == P -> epoch[P] : proposedIn)
}

inline node(n) {
    if
    :: d_step { restart(n) }
    :: d_step { restart(n); old[n] = !old[n] }
    fi
}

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

    /* The record is stored, even if it is void, and P acknowledges a write. Release 0.6 needs a valid one, and has ended its sets. */
    :: d_step {
        record[P] && (old[P] -> IS_VALID(P) && !redis[v] && !logged : epoch[P] > proposedIn || !(FORGETS(v) || MUST_REVOKE)) ->
        confirm(v); falseUpTo = MAX(falseUpTo, record[P] - 1); falseSet = 1; logged = 0; logs = 0
    }

    /* release 0.6 serves without a record, and excludes R through a config epoch */
    :: d_step {
        old[P] && logs && epoch[P] > proposedIn ->
        confirm(v); falseUpTo = term[P]; falseSet = setEpoch < epoch[P]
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
    :: node(P) :: node(R) :: voter(V)
    :: d_step { hear(W, P); skip }
    :: d_step { epoch[P] < EPOCHS -> epoch[P]++ }
    :: d_step { term[P] < RECORDS -> term[P]++; record[P] = term[P]; proposedIn = epoch[P]; logs = 0 }
    :: d_step { hear(R, P); heardIn = (IS_VALID(P) -> epoch[P] : heardIn) }

    /* release 0.6 voids the records, and logs a set with R */
    :: d_step {
        old[P] -> fence[P] = term[P] + 1;
        logs = 1; logged = 1; proposedIn = epoch[P]; setEpoch = (old[R] -> epoch[P] : NONE); falseSet = 0
    }

    /* both other voters elect R */
    :: d_step {
        hearVoter(V); hearVoter(W);
        if
        :: IS_VALID(R) && (IS_CURRENT || !(redis[V] || redis[W])) -> assert(record[R] > falseUpTo)
        :: else
        fi;
        assert(setEpoch != epoch[R] || !falseSet)
    }
    od
}
