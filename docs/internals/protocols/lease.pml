/*
 * A model of the timing of the write lease for the checker spin. LeaseModelTest runs it.
 *
 * A primary needs the pledge of one voter, and its replica needs the vote of the same one. The primary must have no lease when the voter
 * has voted. Each ping requests any duration, two pings may be in flight, and each message may take any time or be lost. At any time, the
 * voter may restart or be replaced, and so forget its pledges.
 *
 * Each time is a countdown. The model leaves out clock drift, and the pledges of a voter after its replacement (in-sync-voters.pml).
 *
 * Each of these macros drops a rule, and the checker must then find a lease after the vote.
 * The Java test below a macro fails if the Java code gets the same change.
 *   DEFAULT_WAIT      a new voter waits only for pledges of the default duration
 *                     DistanceTest#theSuccessorOfAVoterKeepsItsLongPledge
 *   EMPTY_REPORT      a new voter takes any reply of the primary to mean that it has no extended pledge
 *                     LeaseTest#aNewVoterWaitsAsLongAsThePrimaryHasRequestedPledges
 *   FROM_LATEST_PING  the primary counts a pledge from its latest ping
 *                     LeaseTest#aLateAnswerCountsFromItsOwnPing
 */

#define DEFAULT      1
#define NODE_TIMEOUT 3
#define NONE         255
#define MAX(a, b)    ((a) > (b) -> (a) : (b))
#define LESS(time)   ((time) > 0 -> (time) - 1 : 0)

/* the primary */
byte lease;
byte requested;     /* until the last extended pledge that it has requested expires */
byte age[2];        /* of its pings */
byte latestAge;

/* the messages in flight: the duration in each ping and pong, and the primary's reply to a new voter */
byte ping[2];
byte pong[2];
byte report = NONE;

/* the voter */
byte pledged;
byte newcomer;      /* the wait for pledges of the default duration */
byte inherited;     /* the wait for extended pledges */
bit asking;
bit voted;

#ifdef FROM_LATEST_PING
#define AGE(i) latestAge
#else
#define AGE(i) age[i]
#endif

inline older(time) {
    time = (time < NODE_TIMEOUT -> time + 1 : time)
}

inline exchange(i) {
    if
    :: atomic {
        select(duration : DEFAULT .. NODE_TIMEOUT);
        ping[i] = duration; pong[i] = 0; age[i] = 0; latestAge = 0;
        requested = (duration > DEFAULT -> MAX(requested, duration) : requested); duration = 0
    }
    :: d_step { ping[i] && !voted -> pledged = MAX(pledged, ping[i]); pong[i] = ping[i]; ping[i] = 0 }
    :: d_step { pong[i] > AGE(i) -> lease = MAX(lease, pong[i] - AGE(i)); pong[i] = 0 }
    fi
}

init {
    byte duration;
    do
    :: exchange(0) :: exchange(1)

    /* time passes */
    :: d_step {
        lease = LESS(lease); requested = LESS(requested); pledged = LESS(pledged); newcomer = LESS(newcomer); inherited = LESS(inherited);
        older(age[0]); older(age[1]); older(latestAge)
    }

    /* a new voter, for which only the reply to a later ping counts */
    :: d_step {
        pledged = 0; newcomer = DEFAULT; report = NONE;
#ifndef DEFAULT_WAIT
        inherited = NODE_TIMEOUT; asking = 1
#endif
    }
#ifdef EMPTY_REPORT
    :: d_step { asking -> report = 0 }
#else
    :: d_step { asking -> report = requested }
#endif
    :: d_step { report != NONE -> inherited = (report < inherited -> report : inherited); report = NONE; asking = 0 }

    :: d_step { !pledged && !newcomer && !inherited -> voted = 1 }
    :: d_step { voted -> assert(!lease) }
    od
}
