/*
 * A model of the data of one shard for the checker spin. ShardModelTest runs it.
 *
 * Three nodes have a write quorum and appendfsync always, and a client writes once. When this write is acknowledged, each primary that
 * serves must have it. These faults may strike at any time, and together:
 * - A host refuses the connections of some nodes or of all. Its node may run behind a firewall, or be down while the machine boots.
 * - A node ends, and loses what is not on its disk.
 * - A folder is set back, unless it has the last copy of the write.
 * - A disk hangs: each step may be left out for any time, and so may a sync.
 *
 * An election and an exclusion are one step each, because in-sync-votes.pml and voters.pml have the voters, and lease.pml the pledges. The
 * model leaves out the offsets of different histories, and quorums that need only some of the counted replicas.
 *
 * Each of these macros weakens a rule, and the checker must then find a loss.
 * The Java test below a macro fails if the Java code gets the same change.
 *   REFUSAL_EXCLUDES    a primary goes on without a replica that refuses, and asks no voter
 *                       RefusedConnectionsTest#aPrimaryThatAllRejectAcknowledgesNoWriteAlone
 *   PRIMARY_GIVES_UP    a primary that has started again does not wait for a replica that refuses
 *                       OlderFolderTest#aPrimaryWithoutDataWaitsForAMachineThatBoots
 *   CANDIDATE_GIVES_UP  a candidate does not wait for a sibling that refuses
 *                       CompletenessCheckTest#aReplicaWhoseHostRefusesConnectionsMayHaveMore
 *   FILES_ARE_TRUSTED   a primary serves at once after an orderly shutdown
 *                       OlderFolderTest#aPrimaryFromASnapshotWaitsForItsAbsentReplica
 *   MEMORY_COUNTS       a write counts before it is on the disk of a replica
 *                       QuorumOnDiskTest#aReplyWaitsForTheDiskOfTheReplicaAndNoLonger
 */

#define ALL        7
#define BIT(n)     (1 << (n))
#define IN(set, n) ((set) >> (n) & 1)

/* Each of these has a bit for each node. */
byte running = ALL;
byte inMemory;       /* it has the write */
byte onDisk;
byte counted = ALL;  /* the primary waits for it */
byte inStep;         /* it knows that it counts, and the voters would elect it */
byte awaited;        /* it may have more than the primary, which has started again */
byte copies;         /* the acknowledgement has promised a copy on its disk, which was not set back since */
byte refusing;       /* its host refuses the next connection */

byte primary;
bit written;

#define SERVES            (IN(running, primary) && !awaited)
#define REACHES(n, other) (IN(running, n) && IN(running, other) && !IN(refusing, other))
#define NO_MORE(other, n) (REACHES(n, other) && IN(inMemory, other) <= IN(inMemory, n))
#define SIBLING(n)        (3 - primary - (n))

#ifdef MEMORY_COUNTS
#define STORED (onDisk | inMemory & ~BIT(primary))
#else
#define STORED onDisk
#endif

inline put(set, n, value) {
    set = set & ~BIT(n) | (value) << n
}

inline elect(n) {
    primary = n; counted = ALL; inStep = 0; awaited = 0
}

inline machine(n) {
    if
    /* this may change between two connections, so a host may refuse only some nodes */
    :: d_step { refusing = refusing ^ BIT(n) }

    /* a sync */
    :: d_step { IN(running, n) -> put(onDisk, n, IN(inMemory, n)) }

    /* the node ends */
    :: d_step { put(running, n, 0); put(inMemory, n, 0); put(inStep, n, 0) }

    /* its folder is set back */
    :: d_step { !IN(running, n) && copies != BIT(n) -> put(onDisk, n, 0); put(copies, n, 0) }

    /* the node starts */
    :: d_step {
        !IN(running, n) ->
        put(running, n, 1); put(inMemory, n, IN(onDisk, n));
#ifndef FILES_ARE_TRUSTED
        awaited = (n == primary -> ALL & ~BIT(n) : awaited)
#endif
    }
    fi
}

inline replica(n) {
    if
    /* it copies the primary, and counts from then on */
    :: d_step {
        n != primary && SERVES && REACHES(n, primary) ->
        put(inMemory, n, IN(inMemory, primary)); put(onDisk, n, IN(onDisk & inMemory, n)); put(counted, n, 1); put(inStep, n, 1)
    }

    /* the voters exclude it */
    :: d_step { n != primary && SERVES -> put(counted, n, 0); put(inStep, n, 0) }
#ifdef REFUSAL_EXCLUDES
    :: d_step { SERVES && IN(refusing, n) -> put(counted, n, 0) }
#endif

    /* it answers a primary that has started again */
    :: d_step { NO_MORE(n, primary) -> put(awaited, n, 0) }
#ifdef PRIMARY_GIVES_UP
    :: d_step { IN(refusing, n) -> put(awaited, n, 0) }
#endif

    /* it replaces a primary that seems to have failed, or one that has started again with less data */
    :: d_step { IN(inStep, n) && !(awaited && NO_MORE(n, primary)) -> elect(n) }
    :: d_step { n != primary && awaited && NO_MORE(primary, n) && NO_MORE(SIBLING(n), n) -> elect(n) }
#ifdef CANDIDATE_GIVES_UP
    :: d_step { n != primary && awaited && NO_MORE(primary, n) && IN(refusing, SIBLING(n)) -> elect(n) }
#endif
    fi
}

init {
    do
    :: machine(0) :: machine(1) :: machine(2)
    :: replica(0) :: replica(1) :: replica(2)
    :: d_step { SERVES && !written -> written = 1; put(inMemory, primary, 1) }
    :: d_step { SERVES && (STORED & counted) == counted -> copies = counted }
    :: d_step { SERVES && copies -> assert(IN(inMemory, primary)) }
    od
}
