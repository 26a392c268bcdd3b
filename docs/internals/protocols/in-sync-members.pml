/*
 * A model of in-sync-set.md in which members join, leave and lose data, for the checker spin. InSyncModelTest runs it.
 *
 * Node 0 leads a shard with the replicas 1 and 2, and node 3 may join. The record changes without limit, and a candidate may read the
 * stored or the proposed one. Node 1 may lose its last writes or its whole volume at any time, and so may the primary when its term ends.
 * The confirmations of node 1, and the target of its recovery, arrive with any delay.
 *
 * In every state, the model tries each election. The winner must have each acknowledged write that any member still has. If the whole set has
 * replied, the winner may lack a write after the floor, but only if each node of the set has lost it. The last resort skips node 2
 * if the candidate has the position of its exclusion. The winner may then lack only writes that have not needed node 2.
 *
 * Each of these macros drops a rule, and the checker must then find a violation.
 * The Java test below a macro checks the same rule in the Java code.
 *   TRUST_DAMAGED   a node that may have lost data is intact
 *                   InSyncSetTest#aSecondRestartDoesNotHideALoss
 *   OLD_TARGET      a node recovers at a position from before its start
 *                   StaleKnowledgeTest#aDamagedNodeVouchesOnlyWhenItHasCaughtUpAgain
 *   FORGET_SHRINKS  a candidate removes forgotten nodes from the stored set
 *                   InSyncSetTest#aForgottenNodeStillCountsInTheStoredSet
 *   KNOWN_MEMBERS   the last resort asks only the members that the candidate has met
 *                   AvailabilityTest#aRepairedReplicaWaitsForAReplacementThatItHasNeverHeard
 *   SET_BELOW_FLOOR the replies of the whole set suffice below the floor
 *                   MissingNodesTest#aPrimaryThatHasLostItsDataWaitsForItsExcludedReplica
 *   FIRST_EXCLUSION a member keeps the position of its exclusion although it has rejoined the set
 *                   MissingNodesTest#aReplicaThatWasExcludedAgainIsAwaitedForItsLaterWrites
 *   SHRINK_TO_ONE   the set may shrink to the primary despite min-replicas-to-write
 *                   StoredQuorumTest#minReplicasToWriteKeepsASecondCopy
 */

#define WRITES        2
#define NO_TARGET     255
#define BIT(n)        (1 << (n))
#define IN(set, n)    ((set) >> (n) & 1)
#define SIZE(set)     (IN(set, 0) + IN(set, 1) + IN(set, 2) + IN(set, 3))
#define MOST(set, of) (2 * SIZE((set) & (of)) > SIZE(of))

byte offset[4];
byte confirmed;    /* the greatest offset that any process of node 1 has sent */
byte target = NO_TARGET;
byte intact = 15;
byte forgotten;
byte acknowledged;
byte needed;       /* the last write that was acknowledged while node 2 was in both sets */
bit leads = 1;
bit twoCopies;     /* min-replicas-to-write 1 */

/* The stored record, and the proposed one. They are equal between changes. */
byte members[2] = 7;
byte sets[2] = 7;
byte floors[2];
byte excluded[2];  /* the position of the exclusion of node 2 */

byte choice;
hidden byte node, r, behind, ahead, asked;

#define CONFIRMERS (1 | (confirmed == offset[0]) << 1 | (offset[2] == offset[0]) << 2 | (offset[3] == offset[0]) << 3)
#define UP_TO(o)   ((offset[0] <= o) | (offset[1] <= o) << 1 | (offset[2] <= o) << 2 | (offset[3] <= o) << 3)
#define IS_STORED  (members[0] == members[1] && sets[0] == sets[1] && floors[0] == floors[1])
#define JOINED     ((members[0] | choice) & ~forgotten)

#ifdef TRUST_DAMAGED
#define INTACT (15 ^ forgotten)
#else
#define INTACT intact
#endif
#ifdef FORGET_SHRINKS
#define SET (sets[r] & ~forgotten)
#else
#define SET sets[r]
#endif
#ifdef KNOWN_MEMBERS
#define MEMBERS (members[r] & 7)
#else
#define MEMBERS members[r]
#endif
#ifdef FIRST_EXCLUSION
#define EXCLUDED (excluded[0] || IN(choice, 2) -> excluded[0] : offset[0])
#else
#define EXCLUDED (IN(choice, 2) -> 0 : (IN(sets[0], 2) -> offset[0] : excluded[0]))
#endif
#ifdef SHRINK_TO_ONE
#define KEEPS_TWO true
#else
#define KEEPS_TWO (SIZE(choice) > 1 || !twoCopies)
#endif
#ifdef SET_BELOW_FLOOR
#define HAS_FLOOR true
#else
#define HAS_FLOOR (offset[node] >= floors[r])
#endif

inline damage(n) {
    intact = intact & ~BIT(n); offset[n] = offset[n] - (offset[n] > 0)
}

inline check() {
    for (r : 0 .. 1) {
        for (node : 0 .. 3) {
            behind = UP_TO(offset[node]); ahead = 15 ^ behind;
            asked = MEMBERS & ~((!IN(sets[r], 2) && offset[node] >= excluded[r]) << 2);
            if
            :: offset[node] >= floors[r] && !MOST(15 ^ (behind & INTACT), SET) -> assert(offset[node] >= acknowledged)
            :: else -> assert(ahead & asked || offset[node] >= acknowledged || !(ahead & members[0] & ~((offset[node] >= needed) << 2)))
            fi;
            assert(!HAS_FLOOR || ahead & sets[r] || offset[node] >= acknowledged || offset[node] >= floors[0] && !MOST(intact, sets[r]))
        }
    }
    skip
}

init {
    if :: twoCopies = 1 :: skip fi;
    do
    :: d_step { leads && offset[0] < WRITES -> offset[0]++ }
    :: d_step { leads && !forgotten && offset[1] < offset[0] -> offset[1]++; confirmed = confirmed + (offset[1] > confirmed) }
    :: d_step { leads -> offset[2] = offset[0] }
    :: d_step { leads -> offset[3] = offset[0] }
    :: d_step {
        leads && MOST(CONFIRMERS, sets[0]) && MOST(CONFIRMERS, sets[1]) ->
        acknowledged = offset[0]; needed = (IN(sets[0] & sets[1], 2) -> acknowledged : needed);
        assert(!twoCopies || SIZE(CONFIRMERS) > 1)
    }

    :: atomic {
        leads && IS_STORED -> select(choice : 1 .. 15);
        if
        :: IN(choice, 0) && !(choice & forgotten) && KEEPS_TWO && MOST(CONFIRMERS, choice) ->
            members[1] = JOINED; sets[1] = choice; floors[1] = offset[0]; excluded[1] = EXCLUDED
        :: else
        fi;
        choice = 0
    }
    :: d_step { members[0] = members[1]; sets[0] = sets[1]; floors[0] = floors[1]; excluded[0] = excluded[1] }

    :: d_step { leads && !IN(intact, 1) -> target = offset[0] }
    :: d_step { !forgotten && offset[1] >= target -> intact = intact | BIT(1) }
#ifdef OLD_TARGET
    :: d_step { damage(1) }
#else
    :: d_step { damage(1); target = NO_TARGET }
#endif
    :: d_step { damage(1); offset[1] = 0; forgotten = BIT(1) }
    :: d_step { damage(0); leads = 0 }
    :: d_step { check() }
    od
}
