/*
 * A model of named voters for the checker spin. NamedVotersModelTest runs it.
 *
 * One shard whose three nodes are its voters. With DATA=2 the third node is a witness. A client writes once.
 * No two primaries may have a lease, and a primary with a lease must have the acknowledged write.
 *
 * Each vote, pledge and save is a step of its own, and any step may be left out. Any node may seem failed at any time.
 * The model leaves out slot moves, planned failovers, lost data, and quorums that need only some of the counted replicas.
 *
 * SET_BACK lets the witness start from its first file, and ask both others. That must lose nothing.
 * Each of these macros drops a rule, and the checker must then find a fault.
 * The Java test below a macro checks the same rule in the Java code.
 *   PLEDGE_BEFORE_SAVE  a voter pledges to a primary whose claim it has not stored
 *                       StoredDecisionTest#votersThatForgetTheSuccessorLoseNoWrite
 *   FREE_OWN_VOTE       a candidate votes for itself in spite of its pledge
 *                       NamedVotersTest#aCandidateKeepsItsOwnPledgeAndGivesNoFurtherOne
 *   UNNOTED_OWN_VOTE    its own vote contests no node
 *                       NamedVotersTest#aCandidateHasStoredItsOwnVoteWhenItAsksForOthers
 *   LATE_OWN_VOTE       with SET_BACK: a candidate asks others before it has voted for itself
 *                       NamedVotersTest#aCandidateHasStoredItsOwnVoteWhenItAsksForOthers
 *   SHORT_RECALL        with SET_BACK: the witness hears only one other node. This is the known limit about disks
 *                       NamedVotersTest#aWitnessWithAnOlderFileWaitsForBothOthers
 */
#if !defined(DATA)
#define DATA 2
#endif
#if !defined(EPOCHS)
#define EPOCHS 4
#endif
#define BIT(n)       (1 << (n))
#define IN(set, n)   ((set) >> (n) & 1)
#define MAX(a, b)    ((a) > (b) -> (a) : (b))
#define EPOCH(claim) ((claim) / 4)
#define OWNER(claim) ((claim) % 4)
#define FIRST        4

byte known[3] = FIRST;   /* the latest claim that a node has heard: 4 * epoch + owner */
byte stored[3] = FIRST;
byte used[3] = 1;        /* it votes only in later epochs */
byte contest[9];         /* at 3 * voter + node */
byte pledged[3];         /* the primaries to which its pledge is valid; the wait after a start keeps it over a crash */
byte stands[3];
byte votes[3];
byte counted[3];
byte named;              /* the replicas that count under the claim that they know */
byte has;
bit acknowledged;

#define LEADS(n)     (OWNER(known[n]) == n)
#define BARS(v, p)   (contest[3 * v + p] >= EPOCH(known[p]))
#define LEASE(p)     (LEADS(p) && !BARS(p, p) && IN(pledged[0] | pledged[1] | pledged[2], p))
#define AGREES(v, p) (LEADS(p) && !stands[p] && known[v] == known[p] && !BARS(v, p) && !BARS(p, p))
#define FOLLOWS(r, p) (!IN(counted[p], r) || OWNER(known[r]) == p)
#define STANDS_BY(n) (!stands[n] && !LEADS(n))

#ifdef PLEDGE_BEFORE_SAVE
#define HAS_SAVED(v) true
#else
#define HAS_SAVED(v) (stored[v] == known[v])
#endif
#ifdef FREE_OWN_VOTE
#define IS_FREE(v, c) (v == c || !(pledged[v] & ~BIT(c)))
#else
#define IS_FREE(v, c) (!(pledged[v] & ~BIT(c)))
#endif
#ifdef UNNOTED_OWN_VOTE
#define NOTES(v, c) (v != c)
#else
#define NOTES(v, c) true
#endif
#ifdef LATE_OWN_VOTE
#define IS_ASKED(v, c) true
#else
#define IS_ASKED(v, c) (v == c || IN(votes[c], c))
#endif

inline giveUp(n) { stands[n] = 0; votes[n] = 0 }
inline dropLease(n) { pledged[0] = pledged[0] & ~BIT(n); pledged[1] = pledged[1] & ~BIT(n); pledged[2] = pledged[2] & ~BIT(n) }
inline note(v, c, n) { contest[3 * v + n] = (n != c && n < DATA && NOTES(v, c) -> stands[c] : contest[3 * v + n]) }

inline vote(v, c) {
    d_step {
        stands[c] > used[v] && known[v] <= known[c] && IS_FREE(v, c) && IS_ASKED(v, c) ->
        used[v] = stands[c]; stored[v] = known[v]; votes[c] = votes[c] | BIT(v);
        note(v, c, 0); note(v, c, 1); note(v, c, 2)
    }
}

inline pair(p, v, third) {
    if
    /* v hears a later claim */
    :: d_step { known[p] > known[v] -> known[v] = known[p]; giveUp(v); dropLease(v); counted[v] = 0; named = named & ~BIT(v) }
    :: d_step { LEADS(p) && known[v] == known[p] && !BARS(v, p) && HAS_SAVED(v) -> pledged[v] = pledged[v] | BIT(p) }
    :: d_step { IN(pledged[v], p) -> pledged[v] = pledged[v] & ~BIT(p) }
    :: vote(v, p)

    /* v copies p, and counts */
    :: d_step {
        v < DATA && LEADS(p) && known[v] == known[p] ->
        has = has & ~BIT(v) | IN(has, p) << v; named = named | BIT(v); counted[p] = counted[p] | BIT(v)
    }

    /* the exclusion: v permits a new epoch; v stores it, and only the replicas count that were named in it */
    :: d_step {
        AGREES(v, p) && MAX(used[p], used[v]) < EPOCHS ->
        used[p] = MAX(used[p], used[v]) + 1; used[v] = used[p]; stored[v] = known[v]; known[p] = 4 * used[p] + p; stored[p] = known[p]
    }
    :: d_step {
        AGREES(v, p) ->
        stored[v] = known[v];
        counted[p] = counted[p] & (named & BIT(v) | (known[third] >= known[p] && (IN(named, third) || known[third] > known[p])) << third)
    }

    /* the others have answered as bystanders */
    :: d_step { contest[3 * v + p] && STANDS_BY(v) && STANDS_BY(third) && known[v] >= known[third] -> contest[3 * v + p] = 0; stored[v] = known[v] }
    fi
}

inline node(n, a, b) {
    if
    :: pair(n, a, b)
    :: pair(n, b, a)
    :: vote(n, n)
    :: d_step { stored[n] != known[n] -> stored[n] = known[n] }

    /* a replica stands, or a primary wants to be elected anew; it may have heard of any epoch */
    :: d_step {
        (IN(named, n) || LEADS(n)) && MAX(MAX(used[n], stands[n]), EPOCH(known[n])) < EPOCHS ->
        stands[n] = MAX(MAX(used[n], stands[n]), EPOCH(known[n])) + 1; votes[n] = 0
    }
    :: d_step { stands[n] -> giveUp(n) }
    :: d_step {
        votes[n] & (votes[n] - 1) ->
        known[n] = 4 * stands[n] + n; stored[n] = known[n]; used[n] = MAX(used[n], stands[n]); named = named & ~BIT(n); giveUp(n)
    }

    /* a crash; a primary then counts all its replicas */
    :: d_step {
        known[n] = stored[n]; giveUp(n); dropLease(n); named = named & ~BIT(n);
        counted[n] = (LEADS(n) -> (BIT(DATA) - 1) & ~BIT(n) : 0)
    }
    :: d_step { LEASE(n) && !acknowledged && FOLLOWS(a, n) && FOLLOWS(b, n) -> acknowledged = 1; has = BIT(n) | counted[n] }
    :: d_step { LEASE(n) -> assert(!LEASE(a) && !LEASE(b)); assert(!acknowledged || IN(has, n)) }
    fi
}

inline recall(a, b) {
    d_step {
        known[2] = MAX(known[a], known[b]); stored[2] = known[2];
        used[2] = MAX(MAX(used[a], used[b]), MAX(stands[a], stands[b]));
        contest[6] = MAX(contest[3 * a], contest[3 * b]); contest[7] = MAX(contest[3 * a + 1], contest[3 * b + 1])
    }
}

init {
    do
    :: node(0, 1, 2) :: node(1, 0, 2) :: node(2, 0, 1)
#if defined(SET_BACK)
    :: recall(0, 1)
#ifdef SHORT_RECALL
    :: recall(0, 0) :: recall(1, 1)
#endif
#endif
    od
}
