/*
 * A model of a change of named voters for the checker spin. NamedVotersModelTest runs it.
 *
 * Two changes of the list of voters among four nodes. Even versions have one list, odd versions need a majority of two lists.
 * Meanwhile a primary collects confirmations of an exclusion, or pledges with LEASE, and its replica collects votes.
 * Both must never have a majority. Each answer is a step of its own, and each node may stay at any earlier version.
 *
 * The model takes for granted that each version has one list. It leaves out the list "owners", and older files.
 *
 * Each of these macros drops a rule, and the checker must then find a fault.
 * The Java test below a macro checks the same rule in the Java code.
 *   NO_LEARNING     a new voter is ready without the notes of the old ones
 *                   VoterChangeTest#aNewVoterLearnsWhichNodesAreContested
 *   EARLY_LEARNING  an old voter tells its notes without storing the joint version
 *                   VoterChangeSweepTest#aChangeMayBeInterruptedAtEachMessage
 *   NOT_JOINT       the old list alone decides in the joint version
 *                   VoterChangeTest#aLeaseNeedsBothListsDuringAChange
 *   MIXED_VERSIONS  answers of different versions add up
 *                   VoterChangeTest#aPledgeOfALaterVersionCompletesNoMajorityOfAnEarlierOne
 *   ONE_IS_READY    one ready voter ends the change
 *                   VoterChangeTest#aChangeEndsOnlyWhenMostNewVotersAreReady
 *   NO_WAIT         with LEASE: a new voter does not wait for the end of the pledges
 *                   VoterChangeTest#aNewVoterOutwaitsTheLeaseOfTheOldOne
 */
#define BIT(n)          (1 << (n))
#define IN(set, n)      ((set) >> (n) & 1)
#define SIZE(set)       (IN(set, 0) + IN(set, 1) + IN(set, 2) + IN(set, 3))
#define MOST(set, list) (2 * SIZE((set) & (list)) > SIZE(list))
#define OLD(version)    lists[(version) / 2]
#define NEW(version)    lists[((version) + 1) / 2]
#define NOBODY          4
#define PRIMARY         0
#define REPLICA         1

byte lists[3];
byte latest;
byte at[4];          /* the version that a node has stored */
byte asksIn[2];
byte answers[2];
byte noted[2];       /* the nodes that know of an answer to this side, and so refuse the other side */
bit won[2];
byte ready;
byte learner = NOBODY;
byte teachers;

#ifdef NOT_JOINT
#define HAS_MAJORITY(side) MOST(answers[side], OLD(asksIn[side]))
#else
#define HAS_MAJORITY(side) (MOST(answers[side], OLD(asksIn[side])) && MOST(answers[side], NEW(asksIn[side])))
#endif

/* A pledge does not wait for the save of its version. */
#if defined(LEASE)
#define IS_STORED(side) (side == REPLICA)
#else
#define IS_STORED(side) true
#endif

inline answer(n, side) {
    d_step {
        !won[side] && at[n] <= asksIn[side] && IN(OLD(asksIn[side]) | NEW(asksIn[side]), n) && !IN(noted[1 - side], n) ->
        at[n] = (IS_STORED(side) -> asksIn[side] : at[n]);
        answers[side] = answers[side] | BIT(n); noted[side] = noted[side] | BIT(n)
    }
}

inline node(n) {
    if
    :: answer(n, PRIMARY)
    :: answer(n, REPLICA)
#if defined(LEASE)
    :: d_step { IN(noted[PRIMARY], n) -> noted[PRIMARY] = noted[PRIMARY] & ~BIT(n); answers[PRIMARY] = answers[PRIMARY] & ~BIT(n) }
#endif
    :: d_step { latest % 2 && learner == NOBODY && IN(NEW(latest) & ~ready, n) -> learner = n; at[n] = latest }
    :: d_step {
        learner != NOBODY && IN(OLD(latest) & ~teachers, n) ->
        teachers = teachers | BIT(n);
#ifndef EARLY_LEARNING
        at[n] = latest;
#endif
#ifndef NO_LEARNING
        noted[REPLICA] = noted[REPLICA] | IN(noted[REPLICA], n) << learner;
#if !defined(LEASE)
        noted[PRIMARY] = noted[PRIMARY] | IN(noted[PRIMARY], n) << learner;
#endif
#endif
    }
    fi
}

inline asker(side) {
    if
    :: d_step {
        !won[side] && asksIn[side] < latest ->
        asksIn[side]++;
#ifndef MIXED_VERSIONS
        answers[side] = 0
#endif
    }
    :: d_step {
        HAS_MAJORITY(side) ->
        assert(!won[1 - side]);
#if defined(LEASE)
        won[side] = side;
#else
        won[side] = 1;
#endif
        answers[side] = 0; asksIn[side] = 0
    }
    fi
}

init {
    if
    :: d_step { lists[0] = 1; lists[1] = 7; lists[2] = 14 }
    :: d_step { lists[0] = 7; lists[1] = 11; lists[2] = 8 }
    :: d_step { lists[0] = 7; lists[1] = 14; lists[2] = 13 }
    :: d_step { lists[0] = 3; lists[1] = 12; lists[2] = 15 }
    fi;
    do
    :: node(0) :: node(1) :: node(2) :: node(3)
    :: asker(PRIMARY) :: asker(REPLICA)
    :: d_step { latest == 0 || latest == 2 -> latest++ }
    :: d_step {
        learner != NOBODY && MOST(teachers, OLD(latest)) ->
#if defined(LEASE) && !defined(NO_WAIT)
        noted[PRIMARY] = 0; answers[PRIMARY] = 0;
#endif
        ready = ready | BIT(learner); learner = NOBODY; teachers = 0
    }
#ifdef ONE_IS_READY
    :: d_step { ready -> latest++; ready = 0; learner = NOBODY; teachers = 0 }
#else
    :: d_step { latest % 2 && MOST(ready, NEW(latest)) -> latest++; ready = 0; learner = NOBODY; teachers = 0 }
#endif
    od
}
