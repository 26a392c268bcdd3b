package io.granary.node.problem;

import java.util.Locale;

/**
 * The kinds of problems, each with the usual remedy. Programs and alerts depend on the labels, so a label never changes. Each code has an
 * entry in {@code docs/operating/troubleshooting.md}. Of two problems with one effect, the one that is declared first explains the other.
 * If a node waits for nodes that are down, its {@link WayOut} replaces the usual remedy.
 */
public enum ProblemCode {

    // ---- the process ----

    HALTED("Start the node again, and send the bug report in its log, as SECURITY.md says"),
    LOOP_STALLED("Wait for the end of a long script or command, which SLOWLOG GET then names. "
            + "Check the disk and the memory of the machine if none runs"),
    SHUTTING_DOWN("Wait for its end, or cancel it with SHUTDOWN ABORT"),
    LOADING("Wait until the data are loaded"),
    /** Its facts are {@code kind} (script or function) and {@code has-written}. */
    SCRIPT_BUSY("Wait for the script, or end it with SCRIPT KILL or FUNCTION KILL"),
    /** Its fact {@code all-commands} is 1 if no other command than PROBLEMS gets a reply. */
    PAUSED("Wait for the end of the pause, or end it with CLIENT UNPAUSE"),
    FAILOVER_WAITS("Wait for its end. Without a cluster, cancel it with FAILOVER ABORT"),
    CLIENTS_FULL("Close idle clients, or raise maxclients and the limit of open files"),
    /** A planned change of the owner would close clients of the standalone port. Its fact is {@code missing-files}. */
    FILES_SCARCE("Raise the limit of open files to twice maxclients and 128 more; prlimit does so for a running node"),
    /** Its fact {@code keys} is the number of such keys. */
    DAMAGED_VALUE("Remove each such key with DEL or SET at its primary, and report the fault as SECURITY.md says"),
    /** Its fact {@code pause-ms} is the longest recent pause. */
    GC_PAUSE("Let scripts and searches keep fewer values, raise cluster-node-timeout, or start the node with JAVA_OPTS=-XX:+UseZGC"),
    INTERNAL_FAULT("Send the bug report in the node's log, as SECURITY.md says"),

    // ---- the cluster ----

    /** No slot has an owner. */
    NO_CLUSTER("Create a cluster, or add the node to one"),
    /** The nodes of the problem are the voters that do not answer. */
    NO_MAJORITY("Start the missing primaries, or repair the network. If they are lost for good, "
            + "granary fix --fix-with-unreachable-primaries discards the writes that only they have"),
    /**
     * A primary has started again, and may lack data. The nodes of the problem are the replicas that do not answer. If all answer, but none
     * stands for election, its fact {@code successor} is the ID of the one with the most data.
     */
    AWAITS_REPLICA("Start the replicas of the shard. If one is lost for good, granary del-node discards the writes that only it has. "
            + "If one runs but is not elected, granary failover --force promotes it, and discards the writes that it lacks"),
    /** The first node of the problem is the failed primary, and the others are its replicas. */
    SHARD_FAILED("Start the nodes of the shard. If they are lost for good, "
            + "granary fix --fix-with-unreachable-primaries discards the writes that only they have"),
    SLOTS_UNOWNED("Give the slots an owner with granary fix, which deletes no key"),
    UNCONFIRMED_SLOTS("Wait some seconds. If it lasts, repair the network between the primaries. If some are lost for good, "
            + "granary fix --fix-with-unreachable-primaries discards the writes that only they have"),
    NO_LEASE("Repair the network between the primaries, and check that they can write their nodes.conf. "
            + "If a replica is lost for good, granary del-node discards the writes that only it has"),
    ARRIVING("Wait: after 15 seconds, the node serves clients with the users, functions and settings that it knows. "
            + "If it cannot log in at the others, CONFIG SET masterauth with their password ends the wait, and loses no key"),
    /** A replica does not replace its failed primary, which is the node of the problem. */
    NO_ELECTION("Start the primary. If it is lost for good, granary failover --force promotes a replica, "
            + "and discards the writes that it lacks"),
    /** Writes wait for the outcome of a hand-over. The node of the problem is the other end. */
    HAND_OVER_OPEN("Start the nodes of the other shard, or repair the network. If they are lost for good, "
            + "granary fix --fix-with-unreachable-primaries discards the writes that only they have"),
    /** The node of the problem is the other end. Its fact {@code direction} is {@code to} or {@code from}. */
    SLOT_OPEN("Unless a move is running, finish or revert the move"),
    /** With a write quorum, the keys that the source still has do not change. */
    MOVE_INTERRUPTED("Finish the move with granary fix"),
    /** A slot was closed while a node other than its owner had keys of it. */
    STRAY_KEYS("Move the keys to their owner with granary fix"),
    /** The node of the problem is a member at whose address another node answers. */
    ADDRESS_TAKEN("Start the member, at another address if necessary. If it is lost for good, remove it from the cluster"),
    /** The node of the problem is a second process with the ID of a member. Its fact is {@code id}. */
    DUPLICATE_ID("Stop the second process, or start it with an empty directory. To let it replace the member, stop both, and start it "
            + "again; it lacks the writes since its directory was copied"),
    /** The node of the problem runs, but a link of the bus to it fails at the proof of the secret. */
    BUS_SECRET("Give all nodes the same cluster-bus-secret"),
    /** The node of the problem refuses the bus link of this node, which cannot prove its password. */
    BUS_PASSWORD("Set masterauth to the password of the cluster, and repeat CLUSTER MEET or add-node if the node is new"),
    /** The node of the problem runs a release of Granary that is too old to share a cluster with this one. */
    RELEASE_TOO_OLD("Run the same release on all nodes again, and then upgrade one release at a time"),
    /** The node of the problem does not answer on the bus. Its fact is {@code id}. */
    NODE_UNREACHABLE("Start the node, or repair the network. If it is lost for good, remove it from the cluster"),
    /** A named voter is no member any more, but still counts for the size of a majority. Its fact is {@code id}. */
    VOTER_LOST("Name another voter in its place with granary voters"),
    /** The nodes of the problem are those for which a change of the voters waits. */
    VOTERS_CHANGING("Start the nodes, or repair the network. If they are lost for good, remove them from the cluster. If they are most "
            + "voters of a list, granary voters --force discards the writes that only they have"),
    /** A standalone server is not served, although its slot is. Its fact {@code server} counts from 1. */
    STANDALONE_UNSERVED("Finish or revert the move of the server's slot"),

    // ---- memory and files ----

    AOF_FAILED("Free up space on its disk; then it continues by itself"),
    SAVE_FAILED("Free up space on its disk, and run BGSAVE"),
    DISK_STALLED("Check the disk of the node. If it stays slow, granary failover replaces a primary, and loses no write"),
    NODES_FILE_FAILED("Free up space on its disk; then it continues by itself"),
    REWRITE_FAILED("Free up space on its disk, and run BGREWRITEAOF"),
    /** Unless writes wait, its facts are {@code free-bytes} and {@code needed-bytes}. */
    DISK_SCARCE("Free up space on its disk, or expand the volume"),
    /** An operator has replaced a data file, and other data count. */
    FILE_UNUSED("To make it count, stop the replicas of the shard and then its primary, delete their data files, give the primary the copy "
            + "under its first name, and start them. Otherwise delete the copy"),
    /** A replica without cluster mode has saved its data before a full sync from a primary that may have lost writes. */
    DATA_SET_ASIDE("If the primary lacks keys, start a separate server from a copy of the file, and copy them from there. "
            + "Then delete the file"),
    /** Its facts are {@code maxmemory} and {@code used-bytes}. */
    MEMORY_FULL("Raise maxmemory if the machine has free memory, or move slots to other primaries"),
    /** The process may outgrow its container or unit. Its facts are {@code limit-bytes}, and near the limit {@code used-bytes}. */
    MEMORY_SCARCE("Give the node more memory, or lower maxmemory"),
    /** The node has reserved too little address space. Its facts are {@code maxmemory} and {@code reachable-bytes}. */
    MAXMEMORY_UNREACHABLE("Lower maxmemory, or start the node again with it in its configuration and without a limit of virtual memory"),
    /** Its fact is {@code group}. */
    GROUP_FULL("Raise the limit of the memory group, or delete some of its keys"),

    // ---- replication ----

    /** The nodes of the problem are the replicas that count and do not confirm. */
    NO_QUORUM("Start the replica, or repair the network to it. If it is lost for good, remove it with granary del-node; "
            + "then writes have one copy less"),
    /** Its fact is {@code in-sync}. */
    TOO_FEW_REPLICAS("Start or add replicas, or lower min-replicas-to-write with CONFIG SET; then writes have fewer copies"),
    /** The nodes of the problem are the replicas, none of which counts. */
    ONE_COPY("Start a replica, repair the network to it, or add one. min-replicas-to-write 1 refuses writes with one copy"),
    /** The node of the problem is the primary. Its fact {@code syncing} is 1 during a full sync. */
    REPLICA_LINK("Start the primary, or correct what the cause names"),
    /** The node of the problem is the replica. Its facts are {@code waiting-bytes} and {@code backlog-bytes}. */
    REPLICA_SLOW("Raise client-output-buffer-limit for replicas, and repl-backlog-size"),
    /** The node of the problem is the replica. Its fact is {@code behind-bytes}. */
    WRITES_THROTTLED("Give the replica the cores and the network of its primary, or add shards. repl-throttle-lag 0 lets it fall behind"),
    /** The node of the problem is the replica. Its facts are {@code maxmemory} and {@code needed-bytes}. */
    REPLICA_SMALL("Give the replica the maxmemory of its primary"),
    SYNC_NO_ROOM("Give the node more memory, or a dir on a disk with space for its data and repl-diskless-load auto"),

    // ---- logins and certificates ----

    /** Its facts are {@code user} and {@code rules}, the missing ones with spaces between them. */
    NODE_PERMISSIONS("Give the user these rules with ACL SETUSER"),
    /** The node of the problem refuses the login. */
    NODE_LOGIN("Set masteruser and masterauth to a login that the nodes accept"),
    CERTIFICATE_REFUSED("Give each node a certificate for server and client authentication, of an authority that all nodes trust"),
    /** Its facts are {@code certificate} (server, client or CA), {@code serial} and {@code seconds-left}. */
    CERTIFICATE_EXPIRES("Replace the files of the certificate, and let the node read them"),

    // ---- what all nodes have in common, and features ----

    /** The nodes of the problem, if any, are members that cannot keep {@code cluster-promise}. */
    PROMISE_SHORT("Replace the nodes that cannot keep the promise with Granary, or set it with granary promise"),
    COMPRESSION_REFUSED("Correct what the cause names, or change the directive compression back"),
    SHARED_STATE_UNSAVED("Free up space on its disk; then it continues by itself"),
    SHARED_STATE_APART("Correct what the cause names; then the nodes exchange their state by themselves"),
    SHARED_STATE_REFUSED("Change the shared value, or the node that cannot use it"),
    /** Its facts are {@code keys} and {@code bytes}. */
    KEYS_FLUSHED("If this was a mistake, bring the keys back with granary undo"),
    /** Its facts are {@code source}, and {@code refusal}: 1 if the old server refuses writes after a take-over that has failed. */
    FOLLOWING_STALLED("Correct what the cause names. Otherwise repeat a take-over that cannot be undone, or end the following"),
    /** The node of the problem does not tell its standalone and Sentinel ports. */
    SENTINEL_PORTS("Correct masterauth, and allow masteruser the command REPLCONF"),
    SOURCE_FAILED("Start the database or service, or correct the definition of the source"),

    // ---- a pair of sites. The facts of each problem are "other", the address of the other site, and "epoch" ----

    SITE_UNCONFIRMED("Start the other site, or restore the connection to it. If it has not taken over, run granary following --open. "
            + "If it has, it will lack the writes that this site then accepts"),
    SITE_CLOSED("Give your applications the address of the other site, and run granary rejoin"),
    /** A planned switch has closed the site. In epoch 0, the pair is being made. */
    SITE_SWITCHING("Wait some seconds. If it lasts, run granary check"),
    /** Its fact {@code state} is that of this site. */
    OTHER_SITE_SILENT("Start the other site, or restore the connection to it. If it is lost, run granary check"),
    /** Its fact {@code state} is that of this site. */
    OTHER_SITE_UNPAIRED("Find out whether the other site has lost its data, and run granary check"),
    STANDBY_MISSING("Run granary rejoin for the other site"),
    /** At the active site, its fact {@code state} says so. */
    STANDBY_HELD("To keep the keys, run granary take-over --lost at the standby. To discard them, run "
            + "granary following --copy-again there"),
    STANDBY_BEHIND("Correct what the cause names; then it continues by itself"),
    STANDBY_COPYING("Wait for the copy"),
    /** Its facts are {@code state}, that of this site, and {@code lacks}: directives with commas between them. */
    STANDBY_DIFFERS("Give each node of the standby these settings before a take-over");

    private final String advice;

    ProblemCode(String advice) {
        this.advice = advice;
    }

    /** The name for programs: {@code memory-full}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The usual remedy, as a sentence without its full stop. The CLI puts a command in its place where it has one. */
    public String advice() {
        return advice;
    }
}
