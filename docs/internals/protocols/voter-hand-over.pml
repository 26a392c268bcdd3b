/*
 * A model of a hand-over during a change of named voters for the checker spin. NamedVotersModelTest runs it.
 *
 * The source has its grant confirmed, and then the target its claim. Meanwhile a replica of either side collects votes, and the voters change
 * from 0, 1, 2 to 1, 2, 3 or to 3 alone. Voter 1 is the source itself. The model checks the facts on which slot-hand-over.md rests:
 * - If the source has granted, its successor knows the grant, and has an epoch of at least E + 2.
 * - If the target is sure, a successor of either side knows the claim, or the target knows of that election and waits for its result.
 *
 * Each vote and confirmation is a step of its own, and each node may stay at any earlier version. The model leaves out the keys, which
 * slot-hand-over.pml has, and the steps of learning, which voter-change.pml has.
 *
 * Each of these macros drops a rule, and the checker must then find a violation.
 * The Java test below a macro checks the same rule in the Java code.
 *   GRANT_NOT_LEARNED  a new voter does not learn the grants
 *                      VoterChangeTest#aNewVoterLearnsTheGrantsAndVotesOnlyInLaterEpochs
 *   EPOCH_NOT_LEARNED  a new voter does not learn the current epoch
 *                      VoterChangeTest#aNewVoterLearnsTheGrantsAndVotesOnlyInLaterEpochs
 *   CLAIM_NOT_LEARNED  a new voter does not learn the claims
 *                      VoterChangeTest#aNewVoterElectsNoReplicaThatTheOldOneHasExcluded
 *   SOURCE_FORGETS     a source forgets its grant when it becomes a replica
 *                      NamedVotersTest#aReplacedSourceStillKnowsItsGrant
 */

#define BIT(n)          (1 << (n))
#define IN(set, n)      ((set) >> (n) & 1)
#define SIZE(set)       (IN(set, 0) + IN(set, 1) + IN(set, 2) + IN(set, 3))
#define MOST(set, list) (2 * SIZE((set) & (list)) > SIZE(list))
#define OLD(version)    lists[(version) / 2]
#define NEW(version)    lists[((version) + 1) / 2]
#define SOURCE          1

/* The nodes that ask: first the source and then the target, and a replica. */
#define MOVER           0
#define CANDIDATE       1

/* The notes of a voter. */
#define GRANT           1
#define EPOCH           2
#define CLAIM           4
#define CONTEST         8

#ifdef GRANT_NOT_LEARNED
#define LESSON (EPOCH | CLAIM | CONTEST)
#endif
#ifdef EPOCH_NOT_LEARNED
#define LESSON (GRANT | CLAIM | CONTEST)
#endif
#ifdef CLAIM_NOT_LEARNED
#define LESSON (GRANT | EPOCH | CONTEST)
#endif
#if !defined(LESSON)
#define LESSON (GRANT | EPOCH | CLAIM | CONTEST)
#endif

byte lists[2];
byte latest;
byte at[4];       /* the version that a node has stored */
byte notes[4];
byte ready;

byte asksIn[2];
byte answers[2];
bit ofSource;     /* the shard of the candidate */
byte told;        /* what its voters have told it */
bit granted, sure, elected;

#define IS_ASKED(n, side)  (at[n] <= asksIn[side] && IN((OLD(asksIn[side]) | NEW(asksIn[side])) & ~answers[side], n))
#define HAS_MAJORITY(side) (MOST(answers[side], OLD(asksIn[side])) && MOST(answers[side], NEW(asksIn[side])))

inline answer(n, side, note) { at[n] = asksIn[side]; answers[side] = answers[side] | BIT(n); notes[n] = notes[n] | note }

inline decide(side, decision) {
    decision = 1; answers[side] = 0; asksIn[side] = 0;
    assert(!(elected && granted && ofSource) || told & GRANT && told & EPOCH);
    assert(!(elected && sure) || told & CLAIM)
}

inline learn(n, a, b) {
    d_step {
        latest == 1 && IN(lists[1] & ~ready, n) ->
        at[n] = 1; at[a] = 1; at[b] = 1; notes[n] = notes[n] | (notes[a] | notes[b]) & LESSON; ready = ready | BIT(n)
    }
}

inline node(n) {
    if
    :: d_step { !granted && IS_ASKED(n, MOVER) && !(ofSource && notes[n] & CONTEST) -> answer(n, MOVER, GRANT | EPOCH) }
    :: d_step { granted && !sure && IS_ASKED(n, MOVER) && !(notes[n] & CONTEST) -> answer(n, MOVER, CLAIM) }
    :: d_step { !elected && IS_ASKED(n, CANDIDATE) -> answer(n, CANDIDATE, CONTEST); told = told | notes[n] }
    :: learn(n, 0, 1) :: learn(n, 0, 2) :: learn(n, 1, 2)
    fi
}

init {
    lists[0] = 7;
    if :: lists[1] = 14 :: lists[1] = 8 fi;
    if :: ofSource = 1 :: ofSource = 0 fi;
    do
    :: node(0) :: node(1) :: node(2) :: node(3)
    :: d_step { !sure && asksIn[MOVER] < latest -> asksIn[MOVER]++; answers[MOVER] = 0 }
    :: d_step { !elected && asksIn[CANDIDATE] < latest -> asksIn[CANDIDATE]++; answers[CANDIDATE] = 0 }
    :: d_step { !granted && HAS_MAJORITY(MOVER) -> decide(MOVER, granted) }
    :: d_step { granted && HAS_MAJORITY(MOVER) -> decide(MOVER, sure) }
    :: d_step { HAS_MAJORITY(CANDIDATE) -> decide(CANDIDATE, elected) }
#ifdef SOURCE_FORGETS
    /* an earlier successor has replaced the source, and has failed since */
    :: d_step { granted -> notes[SOURCE] = notes[SOURCE] & ~GRANT }
#endif
    :: d_step { latest == 0 -> latest = 1 }
    :: d_step { MOST(ready, lists[1]) -> latest = 2; ready = 0 }
    od
}
