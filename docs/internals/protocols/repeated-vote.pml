/*
 * A model of a contested primary that votes for its own replica, for the checker spin. LeaseModelTest runs it.
 *
 * The primary is the only voter, and has two replicas. It resigns, but never hears who has won. A winner may crash after it has begun its
 * term, forget its election, and campaign again. The primary then votes again if the other replica has answered as a bystander since the
 * last vote. The two replicas must never both begin a term.
 *
 * Each request and each vote may take any time or be lost.
 *
 * This macro drops a rule, and the checker must then find two winners.
 * The Java test below the macro fails if the Java code gets the same change.
 *   NO_BYSTANDERS  a contested primary votes for any of its replicas
 *                  InSyncSetTest#aRestartedPrimaryVotesForNoOtherReplicaWhileTheWinnerIsDown
 */

#define EPOCHS 5

byte epoch;

/* the primary */
byte lastVote;
bit contested;
bit bystander[2];

/* the replicas, and the epochs of their messages in flight */
byte campaigns[2];
bit leads[2];
bit hasTerm[2];
byte request[2];
byte vote[2];

#ifdef NO_BYSTANDERS
#define MAY_VOTE(r) true
#else
#define MAY_VOTE(r) (!contested || bystander[1 - r])
#endif

inline replica(r) {
    if
    :: d_step { !leads[r] && epoch < EPOCHS -> epoch++; campaigns[r] = epoch; request[r] = epoch }
    :: d_step {
        request[r] > lastVote && MAY_VOTE(r) ->
        lastVote = request[r]; vote[r] = lastVote; contested = 1; bystander[0] = 0; bystander[1] = 0
    }
    :: d_step { campaigns[r] && vote[r] == campaigns[r] -> campaigns[r] = 0; leads[r] = 1; hasTerm[r] = 1; assert(!hasTerm[1 - r]) }

    /* its election expires, or it crashes before its nodes file shows the victory */
    :: d_step { campaigns[r] = 0; leads[r] = 0 }

    /* it answers a ping that was sent after the last vote */
    :: d_step { !campaigns[r] && !hasTerm[r] -> bystander[r] = 1 }
    fi
}

init {
    do
    :: replica(0) :: replica(1)
    :: d_step { bystander[0] && bystander[1] -> contested = 0 }
    od
}
