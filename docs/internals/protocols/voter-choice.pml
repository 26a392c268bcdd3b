/*
 * A model of the choice of the next voters for the checker spin. NamedVotersModelTest runs it.
 *
 * Two nodes propose lists to three voters, with two ballots each. All nodes that begin the next version must begin it with the same list.
 *
 * Each answer is a step of its own, and any step may be left out. A question may be repeated, and a proposal may arrive at any later
 * time. A proposer may start again, and want another list. The model leaves out older files, and members that join.
 *
 * Each of these macros drops a rule, and the checker must then find two lists.
 * The Java test below a macro checks the same rule in the Java code.
 *   UNSTORED_BALLOT  a voter answers before the ballot is on its disk
 *                    VoterChangeSweepTest#aChangeMayBeInterruptedAtEachMessage
 *   OWN_LIST_WINS    a proposer ignores the lists that the voters have accepted
 *                    VoterChangeTest#aSecondProposerContinuesWithTheListThatTheVotersHaveAccepted
 *   REUSED_BALLOT    a proposer that has started again uses a ballot a second time
 *                    VoterChangeTest#aProposerThatStartsAgainTakesAnotherBallot
 *   LATE_ANSWER      a voter that has begun the next version still answers in the earlier one
 *                    VoterChangeTest#aProposalOfAnEarlierVersionIsNotAccepted
 */

#define BIT(n)    (1 << (n))
#define MOST(set) ((set) & ((set) - 1))
#define BALLOTS   4

/* The voters. */
byte promised[3];
byte acceptedIn[3];
byte accepted[3];            /* a list: 1 or 2 */
bit movedOn[3];

/* The proposers. The first has the odd ballots. */
byte ballot[2];
bit proposes[2];             /* it is in the second round */
byte answers[2];
byte heardIn[2];
byte list[2];

byte proposal[BALLOTS + 1];
byte chosen;

#ifdef LATE_ANSWER
#define ADMITS(v, b) ((b) >= promised[v])
#else
#define ADMITS(v, b) ((b) >= promised[v] && !movedOn[v])
#endif

inline begin(p) { proposes[p] = 0; answers[p] = 0; heardIn[p] = 0; list[p] = 0 }

inline firstRound(v, p) {
    d_step {
        ballot[p] && !proposes[p] && ADMITS(v, ballot[p]) ->
        promised[v] = ballot[p]; answers[p] = answers[p] | BIT(v);
#ifndef OWN_LIST_WINS
        if
        :: acceptedIn[v] > heardIn[p] -> heardIn[p] = acceptedIn[v]; list[p] = accepted[v]
        :: else
        fi
#endif
    }
}

inline secondRound(v, p, b) {
    d_step {
        proposal[b] && ADMITS(v, b) ->
        promised[v] = b; acceptedIn[v] = b; accepted[v] = proposal[b];
        answers[p] = answers[p] | (proposes[p] && ballot[p] == b) << v
    }
}

inline voter(v) {
    if
    :: firstRound(v, 0) :: firstRound(v, 1)
    :: secondRound(v, 0, 1) :: secondRound(v, 1, 2) :: secondRound(v, 0, 3) :: secondRound(v, 1, 4)
    :: d_step { chosen && !movedOn[v] -> movedOn[v] = 1; promised[v] = 0; acceptedIn[v] = 0; accepted[v] = 0 }
#ifdef UNSTORED_BALLOT
    :: d_step { promised[v] = acceptedIn[v] }
#endif
    fi
}

inline propose(p, wanted) {
    d_step { !proposes[p] && MOST(answers[p]) -> proposal[ballot[p]] = (list[p] -> list[p] : wanted); begin(p); proposes[p] = 1 }
}

inline proposer(p) {
    if
    :: d_step { ballot[p] + 2 <= BALLOTS -> ballot[p] = (ballot[p] -> ballot[p] + 2 : p + 1); begin(p) }
#ifdef REUSED_BALLOT
    :: d_step { begin(p) }
#endif
    :: propose(p, 1) :: propose(p, 2)
    :: d_step { proposes[p] && MOST(answers[p]) -> assert(!chosen || chosen == proposal[ballot[p]]); chosen = proposal[ballot[p]] }
    fi
}

init {
    do
    :: voter(0) :: voter(1) :: voter(2) :: proposer(0) :: proposer(1)
    od
}
