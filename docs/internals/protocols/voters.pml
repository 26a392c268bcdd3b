/*
 * A model of voters.md for the checker spin. VotersModelTest runs it.
 *
 * A majority stores one decision, such as an exclusion. Voters join and leave, and lose their files. Each later majority must still have a
 * member that knows the decision, also if the node that counts this majority has missed changes of the voters.
 *
 * A question and all its answers are one step, and any set of nodes may answer. The model leaves out failovers and overlapping questions,
 * which the other models have, and clocks. One change of the voters ends before the next begins.
 *
 * Each of these macros drops a rule, and the checker must then find a loss.
 * The Java test below a macro fails if the Java code gets the same change.
 *   NO_COMPARISON  an answer counts although the voter knows a later set of voters
 *                  KnownOwnersTest#aPrimaryHasNoLeaseFromVotersThatHaveGivenTheirLastSlotsAway
 *   NO_PASSING_ON  a voter leaves before most remaining voters have stored what it knows
 *                  KnownOwnersTest#aVoterLeavesOnlyWhenMostRemainingVotersHaveStoredWhatItKnows
 *   SHORT_RECALL   a node with an old file counts itself as one of the majority that it asks
 *                  RecallTest#aNodeThatHasFoundItsFileOldWaitsForAMemberOfEachMajority
 */

#define NODES      5
#define CHANGES    2
#define BIT(n)     (1 << (n))
#define IN(set, n) ((set) >> (n) & 1)
#define SIZE(set)  (IN(set, 0) + IN(set, 1) + IN(set, 2) + IN(set, 3) + IN(set, 4))

byte voters[CHANGES + 1];  /* the sets of voters, in their order */
byte heard[CHANGES + 2];   /* for each of these sets, the nodes that know it or a later one */
byte last;                 /* the index of the present set */
byte stored;               /* the nodes that know the decision */
bit decided;
bit leaving;               /* a majority has told the target of a voter's last slots what it knows */
bit targetKnows;

/* The next question: who answers, which set the asking node knows after the answers, and which node joins, leaves or is set back. */
byte asked;
byte view;
byte node;

#define IS_MAJORITY(set) (2 * SIZE((set) & voters[view]) > SIZE(voters[view]))
#define TELLS            ((asked & stored) != 0)

#ifdef NO_COMPARISON
#define IS_ANSWERED(set) IS_MAJORITY(set)
#else
#define IS_ANSWERED(set) (IS_MAJORITY(set) && (asked & heard[view + 1]) == 0)
#endif

#ifdef SHORT_RECALL
#define HAS_RECOVERED IS_ANSWERED(asked | BIT(node))
#else
#define HAS_RECOVERED IS_ANSWERED(asked)
#endif

#define MAY_CHANGE (!leaving && view == last && last < CHANGES && IS_ANSWERED(asked))

inline change() {
    last++; voters[last] = voters[view] ^ BIT(node); heard[last] = asked; heard[view] = heard[view] | asked
}

inline set(nodes, condition) {
    nodes = nodes & ~BIT(node) | (condition) << node
}

init {
    if :: voters[0] = 7 :: voters[0] = 15 :: voters[0] = 31 fi;
    do
    :: atomic {
        select(asked : 1 .. 31); select(view : 0 .. last); select(node : 0 .. NODES - 1);
        if
        :: !decided && IS_ANSWERED(asked) -> decided = 1; stored = asked

        /* an election, a lease or another decision */
        :: decided && IS_ANSWERED(asked) -> assert(TELLS)

        /* a node gets its first slots */
        :: MAY_CHANGE && !IN(voters[last], node) ->
            change(); set(stored, TELLS || IN(stored, node)); set(heard[last], 1); set(heard[view], 1)

        /* a node loses its last slots */
        :: MAY_CHANGE && IN(voters[last], node) && SIZE(voters[last]) > 3 ->
#ifndef NO_PASSING_ON
            leaving = 1; targetKnows = TELLS;
#endif
            change()
        :: leaving && view == last && IS_MAJORITY(asked) ->
            stored = (targetKnows -> stored | asked : stored); leaving = 0; targetKnows = 0

        /* a node starts from its first file, and asks the others */
        :: !IN(asked, node) && HAS_RECOVERED -> set(stored, TELLS); set(heard[1], view >= 1); set(heard[2], view >= 2)

        :: skip
        fi;
        asked = 0; view = 0; node = 0; heard[0] = 0
    }
    od
}
