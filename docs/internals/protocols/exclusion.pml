/*
 * A model of exclusion.md for the checker spin. ExclusionModelTest runs it.
 *
 * The primary P wants to go on without its replica R, while R wants to replace P. The cluster has five shards: V and W are voters, and X
 * stands for two voters that act together. V2 is the replica of V, and may replace it. Fewer shards would hide faults, because P would then
 * vote in each election of V2.
 *
 * Each step is atomic, and may be left out or repeated. So any message may be lost, and a node that is down is one that takes no steps. The
 * model has no clock: R may seem silent and P may seem failed at any moment. This includes a running node whose host refuses connections.
 *
 * The model takes for granted that R has each write that P acknowledges while R counts. P needs no lease here, and a voter learns the epoch
 * of P only where the protocol relies on that. The model leaves out further replicas, orders of an operator, a primary that loses its data,
 * and slot moves. When R counts again, the state is as at the beginning, so one exclusion is enough.
 *
 * Each of these macros drops a rule, and the checker must then find a loss.
 * The Java test below a macro fails if the Java code gets the same change.
 *   PRIMARY_DECIDES     P goes on alone after a timeout, or after a refused connection as in release 0.3
 *                       WriteQuorumTest#aSilentReplicaCountsUntilAMajorityHasAnEpochWithoutIt
 *   EPOCH_IS_ENOUGH     P goes on alone as soon as it has its new epoch
 *                       ExclusionTest#theSameMajorityOfFiveHasToAnswerTwice
 *   ANY_NEW_EPOCH       P goes on alone although it has named R in its new epoch
 *                       WriteQuorumTest#aReplicaThatWasNamedInTheConfirmedEpochStillCounts
 *   ANSWER_BEFORE_SAVE  W confirms what it has not stored yet, as Redis would
 *                       ExclusionTest#aVoterConfirmsAnEpochOnlyWhenItIsOnDisk
 *   VOTERS_TELL_LITTLE  before its vote, a voter does not tell the epochs of other primaries, as in release 0.2
 *                       FinalDecisionTest#aNewVoterLearnsOfTheClaimFromItsVoters
 *   ONE_ROUND           P asks each question only once
 *                       ExclusionTest#theSameMajorityOfFiveHasToAnswerTwice
 */

#define P          0
#define V          1
#define V2         2
#define W          3
#define X          4
#define R          5
#define BIT(n)     (1 << (n))
#define IN(set, n) ((set) >> (n) & 1)

/* The stages of P. */
#define COUNTING    0
#define RESERVING   1
#define SPREADING   2
#define ALONE       3
#define COUNTS_ANEW 4

/* The epoch of an election of R is below or above the new epoch of P. The same names serve for the epoch of a set that names R. */
#define NONE       0
#define BELOW      1
#define ABOVE      2
#define OLD        1
#define NEW        2

/* Each of these has a bit for each node. */
byte raised;       /* its current epoch is above the new epoch of P */
byte knows;        /* it knows the new epoch of P */
byte saved;        /* and has it on disk */
byte contestsP;    /* it knows that P may have been replaced, until R has given up */
byte contestsV;    /* it knows that V may have been replaced */

byte stage;
byte confirmed;    /* the voters that have answered the present question of P */
byte witnesses;    /* the voters that had answered the question before */
bit named;         /* the log has a set that names R in the new epoch */
bit wroteSince;    /* P has acknowledged a write alone after that set */

byte told = OLD;   /* the last set that R has read, if it names R */
bit lacks;         /* R lacks an acknowledged write */
byte standsIn;
byte votes;

byte votesOfV2;
bit replaced;      /* V2 has won */
bit demoted;       /* V follows V2, so that no voter calls it contested any more */

#define IS_VOTER(n)         ((n) == V2 -> replaced : (n) != V || !IN(contestsV, V))
#define WEIGHT(set)         (IN(set, P) + IN(set, V) + IN(set, V2) + IN(set, W) + 2 * IN(set, X))
#define IS_MAJORITY(set, n) (WEIGHT(set) - (IN(set, V) && IN(contestsV, n)) >= 3)
#define CONTESTS_P(n)       (IN(contestsP, n) && (standsIn == ABOVE || stage == RESERVING))
#define MAY_STAND           (told == NEW || told == OLD && !IN(knows, R))

#ifdef ONE_ROUND
#define IS_CONFIRMED IS_MAJORITY(confirmed, P)
#else
#define IS_CONFIRMED IS_MAJORITY(confirmed & witnesses, P)
#endif

inline copy(set, from, to) {
    set = set | IN(set, from) << to
}

inline save(n) {
    saved = saved | knows & BIT(n)
}

/* Before its vote, a voter tells the contested nodes and the epochs of all primaries. Each message of P has its own epoch anyway. */
inline tell(voter, candidate) {
    save(voter);
    copy(raised, voter, candidate);
    copy(contestsP, voter, candidate);
#ifdef VOTERS_TELL_LITTLE
    knows = knows | (voter == P && IN(knows, P)) << candidate
#else
    copy(knows, voter, candidate)
#endif
}

inline ask(next) {
    stage = next; confirmed = BIT(P)
}

inline giveUp() {
    standsIn = NONE; votes = 0; contestsP = 0; contestsV = contestsV & ~BIT(R)
}

inline voter(n) {
    if
    /* n confirms that P owns its slots, in the old epoch or in the new one, and names the contested nodes */
    :: d_step {
        (stage == RESERVING || stage == SPREADING) && !IS_MAJORITY(confirmed, P) && IS_VOTER(n) && !CONTESTS_P(n) ->
        raised = raised | BIT(n);
        copy(knows, P, n);
#ifdef ANSWER_BEFORE_SAVE
        saved = saved | knows & BIT(n) & ~BIT(W);
#else
        save(n);
#endif
        confirmed = confirmed | BIT(n);
        contestsV = contestsV | (n == V2 || IN(contestsV, n) && !demoted) << P
    }

    /* n votes for R, unless it knows a later epoch of P than R does */
    :: d_step {
        standsIn && !IS_MAJORITY(votes, R) && IS_VOTER(n) && (standsIn == ABOVE || !IN(raised, n)) && (IN(knows, R) || !IN(knows, n)) ->
        save(n); votes = votes | BIT(n); contestsP = contestsP | BIT(n); copy(contestsV, n, R)
    }

    /* a crash */
    :: d_step { IN(knows, n) && !IN(saved, n) -> knows = knows & ~BIT(n); votesOfV2 = (n == V2 -> 0 : votesOfV2) }
    fi
}

inline voteForV2(n) {
    d_step { !replaced && WEIGHT(votesOfV2) < 3 -> contestsV = contestsV | BIT(n); tell(n, V2); votesOfV2 = votesOfV2 | BIT(n) }
}

inline primary() {
    if
#ifdef PRIMARY_DECIDES
    :: d_step { stage == COUNTING -> stage = ALONE }
#else
    :: d_step { stage == COUNTING -> ask(RESERVING) }
#endif
    :: d_step {
        stage == RESERVING && IS_CONFIRMED ->
        knows = knows | BIT(P); witnesses = 0;
#ifdef EPOCH_IS_ENOUGH
        ask(ALONE)
#else
        ask(SPREADING)
#endif
    }
#ifdef ANY_NEW_EPOCH
    :: d_step { stage == SPREADING && IS_CONFIRMED -> witnesses = 0; ask(ALONE) }
#else
    :: d_step { stage == SPREADING && IS_CONFIRMED && !named -> witnesses = 0; ask(ALONE) }
#endif

    /* the same majority has to answer each question twice */
    :: d_step { IS_MAJORITY(confirmed, P) && !IS_CONFIRMED -> witnesses = witnesses | confirmed; ask(stage) }

    :: d_step { stage == ALONE -> lacks = 1; wroteSince = named }

    /* R seems to answer again, so it counts in the new epoch */
    :: d_step { stage >= SPREADING && !named -> named = 1; stage = (stage == ALONE -> COUNTS_ANEW : stage) }

    /* a crash: P counts all its replicas again */
    :: d_step { stage != COUNTING -> witnesses = 0; ask((stage == RESERVING -> COUNTING : COUNTS_ANEW)) }
    fi
}

inline replica() {
    if
    :: d_step { IN(knows, P) -> knows = knows | BIT(R) }
    :: d_step { named -> told = NEW; lacks = wroteSince }
    :: d_step { !standsIn && MAY_STAND -> standsIn = BELOW }
    :: d_step { !standsIn && MAY_STAND -> standsIn = ABOVE }
    :: d_step { standsIn -> giveUp() }

    /* a crash */
    :: d_step { giveUp(); told = NONE; knows = knows & ~BIT(R) }

    /* R could win now, so it must have each acknowledged write. */
    :: d_step { IS_MAJORITY(votes, R) && MAY_STAND -> assert(!lacks) }
    fi
}

init {
    do
    :: primary()    :: replica()
    :: voter(V)     :: voter(V2)    :: voter(W)     :: voter(X)
    :: voteForV2(V) :: voteForV2(P) :: voteForV2(W) :: voteForV2(X)
    :: d_step { WEIGHT(votesOfV2) >= 3 -> replaced = 1; votesOfV2 = 0; contestsV = contestsV | BIT(V2); save(V2) }
    :: d_step { replaced -> demoted = 1; contestsV = contestsV | BIT(V) }
    od
}
