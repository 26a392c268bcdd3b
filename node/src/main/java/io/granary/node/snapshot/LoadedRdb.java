package io.granary.node.snapshot;

import io.granary.persistence.RdbOrigin;
import io.granary.persistence.codec.Codec;
import org.jspecify.annotations.Nullable;

/**
 * The content of an RDB that was loaded.
 *
 * @param keys the number of loaded keys
 * @param expired the number of expired keys: they were left out, or stay until the replicas are told of their removal
 * @param replication the replication ID and offset of the data, or null if the RDB does not contain them
 * @param producer the version of the server that wrote the RDB, or empty
 * @param bytes the length of the RDB
 * @param codec compresses the whole RDB; null for none
 * @param unread the bytes that were read from the source after the RDB
 */
public record LoadedRdb(
        long keys, long expired, RdbOrigin.@Nullable ReplicationPoint replication, String producer, long bytes,
        @Nullable Codec codec, byte[] unread) {}
