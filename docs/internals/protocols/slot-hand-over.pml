/*
 * A model of slot-hand-over.md for the checker spin. HandOverModelTest runs it.
 *
 * One slot goes from the source S to the target T. Their replicas are S2 and T2, and V is a third voter. Both shards have other slots, too.
 * The model begins when T and T2 have the data on disk, and S asks the voters about its grant.
 *
 * Each step is atomic, and may be left out or repeated. So any message may be lost, and a node that is down is one that takes no steps. A
 * node changes its memory, and saves at any later time, unless the protocol demands the save. A crash brings the last save back.
 *
 * The model takes these for granted:
 * - The lease: a primary acknowledges no write after its replica has won. Nothing else limits the lease here.
 * - The quorum with appendfsync always: an acknowledged write is on the disks of the primary and its replica.
 * - An election that ends after the grant has an epoch of at least E + 2.
 * It leaves out second failovers of a shard, elections of a claimer for a later epoch, failovers of V, and further moves of the slot.
 *
 * Each of these macros brings back a rule of release 0.2, and the checker must then find a violation.
 * The Java test below a macro fails if the Java code gets the same change.
 *   SUCCESSOR_DOUBTS     a successor of T that has crashed leaves the slot to the source
 *                        FinalDecisionTest#aSuccessorOfTheTargetThatHasCrashedKeepsTheSlots
 *   RESTART_HIDES_CLAIM  a node that starts with an open claim first sends messages without the slot
 *                        FinalDecisionTest#aNodeThatStartsWithAnOpenClaimNamesItsSlotsInEachMessage
 *   VOTERS_TELL_LITTLE   before its vote, a voter tells only the slots of the candidate's primary
 *                        FinalDecisionTest#aNewVoterLearnsOfTheClaimFromItsVoters
 *   LOSER_DELETES        a target that loses its claim deletes the keys before the source is sure
 *                        FinalDecisionTest#aTargetThatLosesItsClaimKeepsTheKeysUntilTheSourcesSuccessorIsSure
 *   DEMOTION_IS_SILENT   a node ignores the slots that a replaced primary names for its successor
 *                        SlotClaimsTest#aReplacedPrimaryTellsTheSlotsThatItsSuccessorHasWon
 */

#define S          0
#define S2         1
#define T          2
#define T2         3
#define V          4
#define NODES      5

#define SOURCE     0
#define TARGET     1
#define SHARD(n)   ((n) >> 1)
#define PARTNER(n) ((n) ^ 1)
#define BIT(n)     (1 << (n))

/* T claims in E. T2 is elected in Y. Each election of S2 has an epoch below or above Y. */
#define E          2
#define BELOW_Y    4
#define Y          5
#define ABOVE_Y    6

/* The stages of a hand-over at one node. */
#define IDLE       0
#define ANNOUNCING 1
#define GRANTED    2
#define ENDED      3
#define CLAIMING   4
#define LOST       5
#define DOUBTING   6

/* What a node believes. */
typedef View {
    unsigned owner : 2;
    unsigned epoch : 3;       /* of the owner's claim */
    unsigned abandoned : 1;   /* the owner has sent a message without the slot */
    unsigned grant : 1;       /* the node has heard of the grant, and not of its end */
    unsigned stage : 3;
    unsigned replaced : 1     /* a primary of the source or the target knows the new primary of the other side */
}

View view[NODES];

/*
 * What a primary has saved of its own state. Other news has no effect before it is saved, so a crash that takes it is the same as a lost
 * message.
 */
bit savedOwns[NODES];
byte savedStage[NODES];

/* Stored before any other node hears of it. */
byte epoch[NODES];      /* the config epoch; 0 for a replica */
byte contested[NODES];  /* a bit for each shard whose first primary may have been replaced */
byte followers;         /* a bit for each shard whose first primary V knows as a replica, and so no longer as contested */
byte votedAboveY;       /* a bit for each voter */
bit data[NODES];        /* the node has all acknowledged writes on disk */

/* Lost in a crash. */
byte answers[NODES];    /* a bit for each voter that has confirmed, or has voted */
byte standsIn[NODES];   /* the epoch of the node's election; 0 for none */
byte asksIn[NODES];     /* for a candidate that asks for the slot, the epoch in which its primary owns it; else 0 */
bit imports = 1;        /* T is ready to claim */

/* Messages that may arrive at any time, and more than once. The target's shard may say yes as soon as it is sure. */
bit grantSent, noSent, sure;

bit crashed;            /* T2, for SUCCESSOR_DOUBTS */

#define LEADS(n)          (epoch[n] > 0)
#define IS_FIRST(n)       ((n) == S || (n) == T)
#define IS_DEMOTED(n)     (IS_FIRST(n) && !LEADS(n))
#define PRIMARY(shard)    (LEADS(2 * (shard) + 1) -> 2 * (shard) + 1 : 2 * (shard))
#define OWNS(n)           (view[n].owner == (n))
#define KNOWS_OWNER(n, m) (view[n].owner == (m) && !view[n].abandoned)
#define SERVES(n)         ((n) == PRIMARY(SHARD(n)) && OWNS(n) && view[n].stage == IDLE)
#define BARS(n, m)        (IS_FIRST(m) && contested[n] & BIT(SHARD(m)))
#define RIVAL_IS_OPEN(n)  (contested[n] & BIT(1 - SHARD(n)) && !view[n].replaced)
#define COUNTS(n, m)      (answers[n] & BIT(m) && ((m) == PARTNER(n) || !BARS(n, m)) -> 1 : 0)
#define ANSWERS(n)        (COUNTS(n, S) + COUNTS(n, S2) + COUNTS(n, T) + COUNTS(n, T2) + COUNTS(n, V))
#define HAS_MAJORITY(n)   (ANSWERS(n) + (LEADS(n) && !BARS(n, n)) >= 2)
#define GRANTS(n)         (SHARD(n) == SOURCE && view[n].stage != IDLE && view[n].stage != ENDED)
#define MAY_TAKE_BACK(n)  (view[n].stage == GRANTED && (OWNS(n) || view[n].abandoned || view[n].epoch <= E))

#ifdef VOTERS_TELL_LITTLE
#define TELLS_OWNER(voter, candidate) KNOWS_OWNER(voter, PARTNER(candidate))
#else
#define TELLS_OWNER(voter, candidate) (!view[voter].abandoned)
#endif

/* Follows each step. It assumes the worst: replicas get deletions at once, and a client writes as soon as a node serves. */
inline check() {
    data[S2] = (LEADS(S2) -> data[S2] : data[S]);
    data[T2] = (LEADS(T2) -> data[T2] : data[T]);
    /* At most one node acknowledges writes. */
    assert(!(SERVES(PRIMARY(SOURCE)) && SERVES(PRIMARY(TARGET))));
    /* The decision is final. */
    assert(!(sure && SERVES(PRIMARY(SOURCE))));
    /* Each acknowledged write is on the disk of the primary of the owning shard. */
    assert(data[PRIMARY(sure)]);
    if
    :: SERVES(PRIMARY(SOURCE)) -> data[T] = 0; data[T2] = 0
    :: SERVES(PRIMARY(TARGET)) -> data[S] = 0; data[S2] = 0
    :: else
    fi;
    /* What no step reads any more would only multiply the states. */
    imports = imports && LEADS(T);
    votedAboveY = (LEADS(T2) -> 0 : votedAboveY);
    view[V].grant = view[V].grant && !(LEADS(S2) && LEADS(T2))
}

inline save(n) {
    savedOwns[n] = LEADS(n) && OWNS(n); savedStage[n] = view[n].stage
}

inline enter(n, next) {
    view[n].stage = next; answers[n] = 0; standsIn[n] = 0
}

inline own(n) {
    view[n].owner = n; view[n].epoch = epoch[n]; view[n].abandoned = 0
}

inline claim(n) {
    own(n); enter(n, CLAIMING); save(n)
}

/* A node hears a claim. If it loses the slot to the other shard outside a hand-over, it deletes the keys. */
inline hearClaim(node, claimant, claimEpoch) {
    if
    :: node != claimant && (view[node].owner == claimant || view[node].abandoned || claimEpoch > view[node].epoch) ->
        if
        :: OWNS(node) && SHARD(node) != SHARD(claimant) && view[node].stage <= ANNOUNCING -> enter(node, IDLE); data[node] = 0
        :: OWNS(node) && view[node].stage >= CLAIMING -> enter(node, (SHARD(node) == SOURCE -> GRANTED : LOST))
        :: else
        fi;
        view[node].epoch = (view[node].owner == claimant && view[node].epoch > claimEpoch -> view[node].epoch : claimEpoch);
        view[node].owner = claimant; view[node].abandoned = 0
    :: else
    fi
}

/* A node hears of a primary, and whether that claims the slot. A replaced primary follows its successor. */
inline hearPrimary(hearer, leader, claims) {
    if
    :: claims -> hearClaim(hearer, leader, epoch[leader])
    :: !claims && view[hearer].owner == leader -> view[hearer].abandoned = 1
    :: else
    fi;
    if
    :: (leader == S2 || leader == T2) && SHARD(hearer) == 1 - SHARD(leader) && LEADS(hearer) ->
        view[hearer].replaced = 1; contested[hearer] = contested[hearer] | BIT(SHARD(leader))
    :: else
    fi;
    if
    :: hearer == PARTNER(leader) && IS_FIRST(hearer) ->
        view[hearer].abandoned = !KNOWS_OWNER(hearer, leader); view[hearer].owner = leader;
        /* nothing else that it knows matters any more */
        view[hearer].epoch = 0; view[hearer].grant = 0; view[hearer].replaced = 0; contested[hearer] = 0; data[hearer] = 0;
        epoch[hearer] = 0; enter(hearer, IDLE); save(hearer)
    :: else
    fi
}

inline hearHeartbeat(receiver, sender) {
    hearPrimary(receiver, sender, (OWNS(sender) && view[sender].stage != DOUBTING));
    if
    :: SHARD(sender) == SOURCE && !GRANTS(sender) && LEADS(receiver) -> view[receiver].grant = 0
    :: else
    fi
}

/* A voter saves, and answers. It names the contested nodes. */
inline answer(voter, asker) {
    save(voter);
    answers[asker] = answers[asker] | BIT(voter);
    contested[asker] = contested[asker] | contested[voter];
    hearHeartbeat(asker, voter)
}

inline settle(node, candidate) {
    contested[node] = contested[node] & ~BIT(SHARD(candidate))
}

/* The node forgets its answers. If it is a replica, its election has no winner, and all nodes find that out. */
inline giveUp(n) {
    if
    :: standsIn[n] && !LEADS(n) -> settle(S, n); settle(S2, n); settle(T, n); settle(T2, n); settle(V, n); view[n].grant = 0
    :: else
    fi;
    standsIn[n] = 0; asksIn[n] = 0; answers[n] = 0
}

inline stand(n, inEpoch) {
    standsIn[n] = inEpoch; asksIn[n] = (KNOWS_OWNER(n, PARTNER(n)) -> view[n].epoch : 0)
}

/* What n hears from m. */
inline link(n, m) {
    if
    :: d_step { LEADS(m) && m != V && !IS_DEMOTED(n) -> hearHeartbeat(n, m); check() }

    /* m says that it follows its successor, and names the successor's slots */
    :: d_step {
        IS_DEMOTED(m) && !IS_DEMOTED(n) && LEADS(n) && (n == V -> BARS(n, m) : SHARD(n) != SHARD(m) && !view[n].replaced) ->
        followers = followers | (n == V) << SHARD(m); contested[V] = contested[V] & ~followers;
        if
        :: view[n].owner == m -> view[n].owner = PARTNER(m); view[n].epoch = epoch[PARTNER(m)]; view[n].abandoned = !KNOWS_OWNER(m, PARTNER(m))
        :: else
        fi;
#ifdef DEMOTION_IS_SILENT
        hearPrimary(n, PARTNER(m), KNOWS_OWNER(n, PARTNER(m)));
#else
        hearPrimary(n, PARTNER(m), KNOWS_OWNER(m, PARTNER(m)));
#endif
        check()
    }

#ifdef RESTART_HIDES_CLAIM
    :: d_step { view[m].stage == CLAIMING && view[n].owner == m -> view[n].abandoned = 1 }
#endif

    /* m confirms the grant or the claim of n */
    :: d_step {
        (view[n].stage == ANNOUNCING || view[n].stage == CLAIMING) && !HAS_MAJORITY(n) && LEADS(m) && SHARD(m) != SHARD(n) ->
        hearHeartbeat(m, n);
        if
        :: KNOWS_OWNER(m, n) && !BARS(m, n) && !BARS(m, m) ->
            view[m].grant = view[m].grant || view[n].stage == ANNOUNCING; answer(m, n)
        :: else
        fi;
        check()
    }

    /* m votes for the replica n, and first tells it of the grant, of the owner and of new primaries */
    :: d_step {
        standsIn[n] && !LEADS(n) && !HAS_MAJORITY(n) && LEADS(m) && (m == PARTNER(n) || !BARS(m, m)) &&
                !(n == T2 && votedAboveY & BIT(m)) && !(asksIn[n] && !view[m].abandoned && view[m].epoch > asksIn[n]) ->
        contested[m] = contested[m] | BIT(SHARD(n));
        answer(m, n);
        contested[n] = contested[n] | (m == V -> followers : 0);
        view[n].grant = view[n].grant || view[m].grant || GRANTS(m);
        if
        :: TELLS_OWNER(m, n) -> hearClaim(n, view[m].owner, view[m].epoch)
        :: else
        fi
    }

    /* m votes for S2, which wants to take the slot back */
    :: d_step {
        standsIn[n] && LEADS(n) && !HAS_MAJORITY(n) && LEADS(m) && SHARD(m) != SHARD(n) && !BARS(m, m) &&
                (view[m].owner == n || view[m].abandoned || view[m].epoch <= E) ->
        votedAboveY = votedAboveY | (standsIn[n] > Y) << m;
        answer(m, n);
        check()
    }
    fi
}

/* What n does by itself. */
inline act(n) {
    if
    :: d_step { savedOwns[n] && !OWNS(n) || savedStage[n] != view[n].stage -> save(n) }

    /* a crash */
    :: d_step {
        !IS_DEMOTED(n) ->
        giveUp(n);
        if
        :: savedOwns[n] && !OWNS(n) -> own(n); view[n].replaced = 0
        :: else
        fi;
        view[n].stage = (savedStage[n] == ANNOUNCING -> IDLE : savedStage[n]);
        save(n);
        imports = imports && n != T;
#ifdef SUCCESSOR_DOUBTS
        crashed = crashed || n == T2 && !LEADS(n);
#endif
        check()
    }

    /* the source grants the slot, ends the grant, and deletes the keys */
    :: d_step { view[n].stage == ANNOUNCING && HAS_MAJORITY(n) && !BARS(n, T) -> enter(n, GRANTED); save(n); grantSent = 1 }
    :: d_step { view[n].stage == GRANTED && sure -> enter(n, ENDED) }
    :: d_step { view[n].stage == ENDED && savedStage[n] == ENDED && !OWNS(n) -> enter(n, IDLE); data[n] = 0; check() }

    /* the source takes the slot back: S in E + 1, S2 in its own epoch if it has won the slot, and else by another election */
    :: d_step { n == S && noSent && MAY_TAKE_BACK(n) -> epoch[n] = E + 1; claim(n) }
    :: d_step { n == S2 && OWNS(n) && MAY_TAKE_BACK(n) -> claim(n) }
    :: d_step { n == S2 && noSent && !OWNS(n) && MAY_TAKE_BACK(n) && !standsIn[n] -> standsIn[n] = epoch[n] }
    :: d_step { n == S2 && noSent && !OWNS(n) && MAY_TAKE_BACK(n) && !standsIn[n] -> standsIn[n] = ABOVE_Y }
    :: d_step { standsIn[n] && MAY_TAKE_BACK(n) && HAS_MAJORITY(n) && !RIVAL_IS_OPEN(n) -> epoch[n] = standsIn[n]; claim(n) }

    /* the target claims the slot, or says no. It deletes the keys at once if it has never claimed them */
    :: d_step {
        n == T && grantSent && imports && LEADS(n) && !BARS(n, n) && (view[n].owner == S || view[n].abandoned) ->
        imports = 0; view[n].grant = 1; claim(n)
    }
    :: d_step {
        SHARD(n) == TARGET && (LEADS(n) && !OWNS(n) || IS_DEMOTED(n) && !sure) ->
        save(n); noSent = 1; imports = imports && n != T; data[n] = data[n] && view[n].stage == LOST; check()
    }
#ifdef LOSER_DELETES
    :: d_step { view[n].stage == LOST -> enter(n, IDLE); data[n] = 0; check() }
#else
    :: d_step { view[n].stage == LOST && !view[n].grant -> enter(n, IDLE); data[n] = 0; check() }
#endif
    :: d_step { view[n].stage == DOUBTING && view[n].grant -> view[n].owner = T; enter(n, IDLE); noSent = 1; data[n] = 0; check() }

    /* a claim of either side is sure */
    :: d_step {
        view[n].stage == CLAIMING && HAS_MAJORITY(n) && !RIVAL_IS_OPEN(n) ->
        enter(n, IDLE); save(n); sure = sure || SHARD(n) == TARGET; check()
    }

    /* a replica stands for election, and wins with the slot if it has asked for it */
    :: d_step { n == S2 && !LEADS(n) && !standsIn[n] -> stand(n, BELOW_Y) }
    :: d_step { n == S2 && !LEADS(n) && !standsIn[n] -> stand(n, ABOVE_Y) }
    :: d_step { n == T2 && !LEADS(n) && !standsIn[n] -> stand(n, Y) }
    :: d_step {
        standsIn[n] && !LEADS(n) && HAS_MAJORITY(n) && (asksIn[n] || !KNOWS_OWNER(n, PARTNER(n))) ->
        epoch[n] = standsIn[n];
        contested[n] = contested[n] | BIT(SHARD(n));
        if
        :: asksIn[n] && view[n].owner == PARTNER(n) -> own(n)
        :: else
        fi;
        if
        :: n == S2 && view[n].grant -> view[n].stage = GRANTED; view[n].grant = 0
        :: n == T2 && view[n].grant && OWNS(n) -> view[n].stage = (crashed -> DOUBTING : CLAIMING)
        :: else -> data[n] = data[n] && OWNS(n)
        fi;
        giveUp(n); save(n); check()
    }
    fi
}

init {
    d_step {
        epoch[S] = 1; epoch[T] = E; epoch[V] = 1;
        view[S].epoch = 1; view[S2].epoch = 1; view[T].epoch = 1; view[T2].epoch = 1; view[V].epoch = 1;
        data[S] = 1; data[T] = 1; view[S].stage = ANNOUNCING; save(S); check()
    }
    do
    :: act(S)  :: link(S, S2) :: link(S, T)   :: link(S, T2)  :: link(S, V)
    :: act(S2) :: link(S2, S) :: link(S2, T)  :: link(S2, T2) :: link(S2, V)
    :: act(T)  :: link(T, S)  :: link(T, S2)  :: link(T, T2)  :: link(T, V)
    :: act(T2) :: link(T2, S) :: link(T2, S2) :: link(T2, T)  :: link(T2, V)
               :: link(V, S)  :: link(V, S2)  :: link(V, T)   :: link(V, T2)
    od
}
