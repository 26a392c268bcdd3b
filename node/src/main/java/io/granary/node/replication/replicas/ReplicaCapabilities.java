package io.granary.node.replication.replicas;

import io.granary.gossip.NodeId;
import io.granary.gossip.ReplicaPriority;
import io.granary.node.config.CodecSettings;
import io.granary.node.replication.Handshake;
import io.granary.node.snapshot.RdbForm;
import io.granary.node.system.VersionFloor;
import io.granary.persistence.codec.Codec;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.packed.ListpackDialect;
import org.jspecify.annotations.Nullable;

/**
 * What a replica has announced with REPLCONF, before and after its sync request. Its event loop writes the fields. Other threads may read
 * the non-volatile fields only as they were at the sync request.
 */
final class ReplicaCapabilities {

    private static final int SETSLOT_SINCE = 8;
    private static final String IDENTITY = "node:";
    private static final String COMMITTED = "committed:";
    private static final String LEVEL = "level:";
    private static final String DATABASES = "databases:";
    /** The version of Valkey from which on a cluster can have several databases. */
    private static final int DATABASES_SINCE = 9;

    private volatile String address = "";
    private volatile int port;
    private boolean endMark;
    private boolean renames;
    private boolean keepsData;
    private long committedOffset;
    private boolean snapshotOnly;
    private boolean filtered;
    private boolean backup;
    private boolean distant;
    private @Nullable Codec codec;
    private int standaloneServer = RdbForm.NO_SERVER;
    private volatile boolean movesSlots;
    private volatile boolean hidesImports;
    private volatile boolean ofValkey9;
    private volatile @Nullable ListpackDialect dialect = ListpackDialect.PADDED;
    private volatile FeatureLevel level = FeatureLevel.REDIS;
    private @Nullable String versionRefusal;
    private volatile int databases = 1;
    private volatile long maxMemory;
    private volatile long expansionLimit;
    private volatile long diskStallMs;
    private volatile boolean leaving;
    private volatile int priority = ReplicaPriority.DEFAULT;
    private volatile @Nullable NodeId identity;

    /** The address that the replica has announced; empty if it has announced none. */
    String address() {
        return address;
    }

    void address(String announced) {
        address = announced;
    }

    /** The port on which the replica serves clients; 0 if it has not announced it. */
    int port() {
        return port;
    }

    void port(int listening) {
        port = listening;
    }

    /** Whether the replica recognizes the end of a snapshot by a mark: {@code capa eof}. */
    boolean endMark() {
        return endMark;
    }

    /** Whether the replica accepts a new replication ID for the same history: {@code capa psync2}. */
    boolean renames() {
        return renames;
    }

    /** Whether the replica has a write quorum, and keys of its shard: {@code capa keeps-data}. */
    boolean keepsData() {
        return keepsData;
    }

    /** The offset up to which the replica knows that its history was committed: {@code capa committed:1234}. */
    long committedOffset() {
        return committedOffset;
    }

    /** Records a capability of the replica. Unknown capabilities are ignored. */
    void capability(String name) {
        endMark |= name.equalsIgnoreCase("eof");
        renames |= name.equalsIgnoreCase("psync2");
        keepsData |= name.equalsIgnoreCase("keeps-data");
        hidesImports |= name.equalsIgnoreCase("setslot");
        movesSlots |= hidesImports;
        if (name.equalsIgnoreCase("rdb-channel-repl")) {
            dialect = null;
        }
        if (name.matches(LEVEL + "[0-9]{1,4}")) {
            int number = Integer.parseInt(name.substring(LEVEL.length()));
            level = FeatureLevel.of(number);
            versionRefusal = VersionFloor.refusalOfLevel(number).orElse(null);
        }
        if (name.matches(DATABASES + "[0-9]{1,9}")) {
            databases = Integer.parseInt(name.substring(DATABASES.length()));
        }
        if (name.matches(COMMITTED + "[0-9]{1,18}")) {
            committedOffset = Long.parseLong(name.substring(COMMITTED.length()));
        }
        for (Codec known : Codec.values()) {
            if (name.equals(Handshake.capability(known))) {
                codec = known;
            }
        }
        if (name.startsWith(IDENTITY)) {
            identity = identity(name.substring(IDENTITY.length()));
        }
    }

    /** Parses the ID of a node, a colon, and a session, which is ignored. Returns null for any other text. */
    private static @Nullable NodeId identity(String text) {
        boolean valid = text.indexOf(':') == NodeId.LENGTH && NodeId.isValid(text.substring(0, NodeId.LENGTH));
        return valid ? new NodeId(text.substring(0, NodeId.LENGTH)) : null;
    }

    /** The node ID of the replica; null if it has not announced it. */
    @Nullable NodeId identity() {
        return identity;
    }

    /** Records the Valkey version of the replica. */
    void version(String text) {
        String major = text.replaceFirst("\\..*", "");
        int number = major.matches("[0-9]{1,4}") ? Integer.parseInt(major) : 0;
        movesSlots |= number >= SETSLOT_SINCE;
        dialect = ListpackDialect.ofServer("valkey " + text);
        if (number >= DATABASES_SINCE) {
            databases = Integer.MAX_VALUE;
            ofValkey9 = true;
        }
    }

    /** Null for Redis from version 8 on, which announces {@code capa rdb-channel-repl}, but not its version. */
    @Nullable ListpackDialect dialect() {
        return hidesImports || backup || snapshotOnly ? ListpackDialect.PADDED : dialect;
    }

    /** Whether the replica runs Valkey 8 or later. Earlier versions do not announce their version. */
    boolean isValkey() {
        return movesSlots && !hidesImports;
    }

    /** Whether the replica runs Valkey 9 or later. Granary nodes announce such a version, too. */
    boolean isValkey9() {
        return ofValkey9 && !hidesImports;
    }

    /**
     * The number of databases that the replica has in a cluster: {@code capa databases:16}. Valkey does not announce it, so version 9 and
     * later are assumed to have all.
     */
    int databases() {
        return databases;
    }

    long maxMemory() {
        return maxMemory;
    }

    void maxMemory(long bytes) {
        maxMemory = Math.max(0, bytes);
    }

    /** How much uncompressed data a replica with compressed data can hold; 0 if it has not announced that. */
    long expansionLimit() {
        return expansionLimit;
    }

    void expansionLimit(long bytes) {
        expansionLimit = bytes;
    }

    /** The {@code replica-priority} that the replica has announced. Redis and Valkey announce none. */
    int priority() {
        return priority;
    }

    void priority(long announced) {
        priority = Math.clamp(announced, 0, Integer.MAX_VALUE);
    }

    /** See {@link ReplicaFitness#diskStallMs}. */
    long diskStallMs() {
        return diskStallMs;
    }

    void diskStallMs(long ms) {
        diskStallMs = ms;
    }

    /** Whether the replica has begun its final save, and confirms no further write. */
    boolean leaving() {
        return leaving;
    }

    void leaving(boolean on) {
        leaving = on;
    }

    /** Whether the replica understands CLUSTER SETSLOT in the stream: {@code capa setslot}, or Valkey 8. */
    boolean movesSlots() {
        return movesSlots;
    }

    /** Whether the replica is a Granary node that understands messages about moving slots in the stream: {@code capa setslot}. */
    boolean hidesImports() {
        return hidesImports;
    }

    /** The commands and value formats that the replica knows: {@code capa level:22}. Only Granary announces a feature level. */
    FeatureLevel level() {
        return level;
    }

    /** Why the replica is below the {@link VersionFloor}; null if it is not. */
    @Nullable String versionRefusal() {
        return versionRefusal;
    }

    /** Whether the replica wants only a snapshot, without the log that follows: {@code rdb-only}. */
    boolean snapshotOnly() {
        return snapshotOnly;
    }

    void snapshotOnly(boolean on) {
        snapshotOnly = on;
    }

    /** Whether the client only wants a file with the data, as {@code redis-cli --rdb} does. */
    boolean asksForFile() {
        return snapshotOnly && endMark && !filtered;
    }

    /** The standalone server whose data the snapshot contains; {@link RdbForm#NO_SERVER} for the data of the whole node. */
    int standaloneServer() {
        return standaloneServer;
    }

    void standaloneServer(int server) {
        standaloneServer = server;
    }

    /**
     * Whether the client stores the stream as a backup: {@code backup}. Such a client is not a replica. It does not count as one,
     * no command waits for it, and it can store any command.
     */
    boolean backup() {
        return backup;
    }

    void backup(boolean on) {
        backup = on;
    }

    /**
     * Whether the network to the replica may be slow: {@code distant}. Everything after the reply to PSYNC is then compressed
     * ({@link Compression}). The snapshot goes through a file, so that the slow network does not delay other snapshots.
     */
    boolean distant() {
        return distant;
    }

    void distant(boolean on) {
        distant = on;
    }

    /** The strongest codec that the replica accepts: {@code capa codec:zstd}. Null for none. */
    @Nullable Codec codec() {
        return codec;
    }

    /** The codec of the snapshot, or null. A backup and a standby store it, so they get the codec of this node's files. */
    @Nullable Codec snapshotCodec(CodecSettings own) {
        return Codec.common(codec, snapshotOnly || backup ? own.files() : own.replication());
    }

    /** Whether the snapshot must contain no keys: {@code rdb-filter-only} includes only the parts that it lists. */
    boolean filtered() {
        return filtered;
    }

    void filter() {
        filtered = true;
    }
}
