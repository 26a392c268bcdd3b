/*
 * A model of the delivery of popped jobs for the checker spin. DeliveryModelTest runs it.
 *
 * One worker takes jobs through a forwarding node, and waits for each reply. Once, at any time, the primary or the forwarding node crashes,
 * and the reply in transit may be lost. A successor has any part of the log that includes the confirmed entries. In the end, each job must
 * have run, and at most one job may have run twice.
 *
 * A state of the data is the set of queued jobs and the set of jobs with a delivery record. The log is the sequence of these states.
 *
 * Each of these macros changes a rule, and the checker must then find a lost job or two repeated ones.
 * The Java test below a macro fails if the Java code gets the same change.
 *   HOLD_LOG     the alternative without records: the reply leaves before the removal, and the next pop waits for its confirmation
 *                RedeliveryTest#aForwardingNodeThatHangsAndCrashesLosesNoJob
 *   END_AT_SEND  a record ends when the socket has taken the reply
 *                RedeliveryTest#aSuccessorReturnsEachElementToItsPlace
 *   LATE_END     a pop does not end the records of earlier replies
 *                SessionDeliveriesTest#theNextPopEndsTheRecordOfThePreviousOne
 */

#define ALL     7
#define ENTRIES 16

/* sets of jobs, one bit each */
byte queued[ENTRIES];
byte recorded[ENTRIES];
byte last;          /* the end of the primary's log */
byte confirmed;     /* the replica has the log up to here */

byte withheld;      /* the job whose reply the primary has not sent */
byte transit;       /* the job whose reply is on its way */
byte arrived;       /* the jobs whose replies have arrived, and whose records the primary may end */
byte undelivered;   /* the jobs that have to return */
byte ran;
byte repeats;
bool crashed;

inline append(nextQueued, nextRecorded) {
    queued[last + 1] = nextQueued;
    recorded[last + 1] = nextRecorded;
    last++
}

inline pop(job) {
    withheld = job;
#ifdef HOLD_LOG
    append(queued[last] & ~job, 0)
#else
#ifdef LATE_END
    append(queued[last] & ~job, recorded[last] | job)
#else
    append(queued[last] & ~job, (recorded[last] & ~arrived) | job);
    arrived = 0
#endif
#endif
}

#ifdef HOLD_LOG
#define MAY_POP     (withheld == 0 && transit == 0 && confirmed == last)
#define MAY_SEND    true
#define MAY_CONFIRM (withheld == 0)
#else
#define MAY_POP     (withheld == 0 && transit == 0)
#define MAY_SEND    (confirmed == last)
#define MAY_CONFIRM true
#endif

active proctype shard() {
    queued[0] = ALL;
    do
    :: atomic { MAY_POP && (queued[last] & 1) -> pop(1) }
    :: atomic { MAY_POP && (queued[last] & 2) -> pop(2) }
    :: atomic { MAY_POP && (queued[last] & 4) -> pop(4) }
    :: atomic { confirmed < last && MAY_CONFIRM -> confirmed++ }
    :: atomic { withheld != 0 && MAY_SEND ->
        transit = withheld;
#ifdef END_AT_SEND
        arrived = arrived | withheld;
#endif
        withheld = 0 }
    :: atomic { transit != 0 ->
        repeats = repeats + ((ran & transit) != 0);
        ran = ran | transit;
        arrived = arrived | transit;
        transit = 0 }
    :: atomic { (recorded[last] & arrived) != 0 -> append(queued[last], recorded[last] & ~arrived); arrived = 0 }
    :: atomic { undelivered != 0 ->
        append(queued[last] | undelivered, recorded[last] & ~undelivered);
        undelivered = 0 }
    :: atomic { !crashed ->     /* the primary */
        crashed = true;
        do
        :: confirmed < last -> last--
        :: break
        od;
        confirmed = last;
        undelivered = recorded[last];
        withheld = 0; transit = 0; arrived = 0 }
    :: atomic { !crashed ->     /* the forwarding node, which may not have reported the latest reply */
        crashed = true;
        if
        :: undelivered = recorded[last] & ~arrived
        :: transit == 0 && withheld == 0 -> undelivered = recorded[last]; arrived = 0
        fi;
        withheld = 0; transit = 0 }
    :: atomic { queued[last] == 0 && withheld == 0 && transit == 0 && undelivered == 0 -> assert(ran == ALL && repeats <= 1) }
    od
}
