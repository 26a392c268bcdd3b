package io.granary.node.snapshot;

import io.granary.persistence.codec.Codec;
import io.granary.persistence.rdb.RdbWriter;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.packed.ListpackDialect;
import org.jspecify.annotations.Nullable;

/**
 * The format of a snapshot.
 *
 * @param version the RDB version, from {@link RdbWriter#VERSION_MIN} on
 * @param data whether it contains keys; without keys it contains only auxiliary fields and functions
 * @param aofBase whether it is the base of an append-only file
 * @param commands whether it consists of the commands that create the data, instead of an RDB
 * @param level the feature level of the readers. The snapshot fails at a value that needs a higher level
 * @param databases how many databases of the cluster the readers have. The snapshot fails at a key of another one
 * @param standaloneServer the standalone server whose data it contains, in the form of a server without a cluster: its databases have the
 *     numbers that its clients use, and keys have no protection from eviction, which other servers do not know; otherwise
 *     {@link #NO_SERVER}
 * @param dialect that of the readers; null if it is not known. Then the snapshot fails at a value for which it matters
 * @param codec compresses the whole snapshot; null for none
 */
public record RdbForm(
        int version, boolean data, boolean aofBase, boolean commands, FeatureLevel level, int databases, int standaloneServer,
        @Nullable ListpackDialect dialect, @Nullable Codec codec) {

    /** Stands for the data of the whole node. */
    public static final int NO_SERVER = -1;

    public RdbForm(int version, boolean data, boolean aofBase) {
        this(version, data, aofBase, false);
    }

    public RdbForm(int version, boolean data, boolean aofBase, boolean commands) {
        this(version, data, aofBase, commands, FeatureLevel.LATEST, Integer.MAX_VALUE, NO_SERVER, ListpackDialect.PADDED, null);
    }

    public RdbForm with(@Nullable Codec other) {
        return new RdbForm(version, data, aofBase, commands, level, databases, standaloneServer, dialect, other);
    }

    /** The format of RDB files. */
    public static final RdbForm FILE = new RdbForm(RdbWriter.VERSION, true, false);

    /** The format for replicas: the lowest version that supports all data, so that older replicas can read it, too. */
    public static final RdbForm REPLICA = new RdbForm(RdbWriter.VERSION_MIN, true, false);

    /** The format for the base of the append-only file. Older versions of Redis can read it, too. */
    public static final RdbForm AOF_BASE = new RdbForm(RdbWriter.VERSION_MIN, true, true);

    /** The format for that base with {@code aof-use-rdb-preamble no}. */
    public static final RdbForm AOF_COMMANDS = new RdbForm(RdbWriter.VERSION_MIN, true, true, true);
}
