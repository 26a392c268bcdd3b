/*
 * A model of the change from the owners to named voters, and back, for the checker spin. NamedVotersModelTest runs it.
 *
 * A majority stores one decision. Each later majority must have a member that knows it. Meanwhile the owners change, and each of four nodes
 * counts with the version and the owners that it knows. Version 1 needs a majority of both lists.
 *
 * A question and all its answers are one step, and any set of nodes may answer. Where owners vote, they change as in voters.pml. Where
 * they do not, one step stands for many failovers and slot moves, whose new owners learn nothing. The model leaves out clocks.
 *
 * Each of these macros drops a rule, and the checker must then find a loss.
 * The Java test below a macro checks the same rule in the Java code.
 *   MOST_OWNERS_TEACH  a named voter learns from a majority of the owners that it knows, not from all members
 *                      VoterChangeTest#theFirstNamedVotersLearnFromAllMembers
 *   MOST_OWNERS_READY  the change to the owners ends when most of them are ready, not all members
 *                      VoterChangeTest#theOwnersVoteAgainOnlyWhenAllMembersAreReady
 *   LATE_TARGET_VOTES  a target that has claimed its first slots while the owners did not vote does not abstain later
 *                      VoterChangeTest#aTargetThatHasClaimedItsFirstSlotAbstainsWhenTheOwnersBeginToVote
 *   JOINT_AS_NAMED     in version 1, the owners change without their rules
 *                      VoterChangeTest#aTargetThatHasClaimedItsFirstSlotAbstainsWhenTheOwnersBeginToVote
 */

#define ALL             15
#define NAMED           7
#define BIT(n)          (1 << (n))
#define IN(set, n)      ((set) >> (n) & 1)
#define SIZE(set)       (IN(set, 0) + IN(set, 1) + IN(set, 2) + IN(set, 3))
#define MOST(set, list) (2 * SIZE((set) & (list)) > SIZE(list))

bit toOwners;
byte owners[2];  /* before and after their change */

/* Each of these has a bit for each node. */
byte joint;      /* it has stored version 1, or 2 */
byte done;       /* it has stored version 2 */
byte ready;
byte informed;   /* it knows the later owners */
byte moving;     /* no majority has confirmed its claim yet */
byte stored;     /* it knows the decision */

/* The next step: which node asks, and which nodes answer. It is one of them. */
byte node;
byte asked;

#define VERSION     (IN(joint, node) + IN(done, node))
#define OWNERS      owners[IN(informed, node)]
#define TARGETS     (owners[1] & ~owners[0])
#define OWNERS_VOTE (VERSION != (toOwners -> 0 : 2))
#define NAMED_VOTE  (VERSION != (toOwners -> 2 : 0))
#define KNOWS(news) (IN(news, node) || !(asked & news))
#define BY_OWNERS   (MOST(asked, OWNERS) && KNOWS(informed))
#define IS_ANSWERED (KNOWS(joint) && KNOWS(done) && (!OWNERS_VOTE || BY_OWNERS) && (!NAMED_VOTE || MOST(asked, NAMED)))

#ifdef MOST_OWNERS_TEACH
#define IS_TAUGHT (toOwners -> MOST(asked, NAMED) : MOST(asked, OWNERS))
#else
#define IS_TAUGHT (toOwners -> MOST(asked, NAMED) : asked == ALL)
#endif
#ifdef MOST_OWNERS_READY
#define IS_OVER (toOwners -> MOST(ready, OWNERS) : MOST(ready, NAMED))
#else
#define IS_OVER (toOwners -> ready == ALL : MOST(ready, NAMED))
#endif
#ifdef LATE_TARGET_VOTES
#define DECIDES IS_ANSWERED
#else
#define DECIDES (IS_ANSWERED && (!OWNERS_VOTE || MOST(asked & ~moving, OWNERS)))
#endif
#ifdef JOINT_AS_NAMED
#define HAS_RULES (!NAMED_VOTE)
#else
#define HAS_RULES OWNERS_VOTE
#endif

inline tell(news) { news = (IN(news, node) -> news | asked : news) }
inline learn(news) { news = (asked & news -> news | BIT(node) : news) }
inline ask() { tell(joint); tell(done) }

init {
    if :: toOwners = 1 :: toOwners = 0 fi;
    if
    :: owners[0] = 1; owners[1] = 8
    :: owners[0] = 8; owners[1] = 7
    :: owners[0] = 11; owners[1] = 13
    fi;
    do
    :: atomic {
        select(node : 0 .. 3); select(asked : 1 .. 15);
        if
        :: IN(asked, node) ->
            if
            :: d_step { !stored && DECIDES -> ask(); stored = asked & (OWNERS_VOTE * (OWNERS & ~moving) | NAMED_VOTE * NAMED) }
            :: d_step { stored && DECIDES -> assert(asked & stored) }

            /* the owners change by their rules: most former ones store the change, and most later ones what those know */
            :: d_step {
                (!informed || IN(moving, node)) && HAS_RULES && IS_ANSWERED && MOST(asked, owners[0]) && MOST(asked, owners[1]) ->
                ask(); informed = informed | asked; moving = 0; stored = (asked & stored -> stored | asked & owners[1] : stored)
            }

            /* the owners change without these rules: the targets claim, and a majority confirms */
            :: d_step { !informed && !HAS_RULES && IN(TARGETS, node) -> informed = TARGETS; moving = TARGETS }
            :: d_step { IN(moving, node) && !HAS_RULES && IS_ANSWERED -> ask(); tell(informed); moving = 0 }

            :: d_step { joint = joint | BIT(node) }
            :: d_step { learn(informed) }
            :: d_step {
                VERSION == 1 && IS_TAUGHT ->
                ask(); learn(stored); learn(informed); ready = ready | BIT(node)
            }
            :: d_step { VERSION == 1 && IS_OVER -> done = done | BIT(node) }
            fi
        :: else
        fi;
        node = 0; asked = 0
    }
    od
}
