package io.granary.node.client;

import io.granary.node.acl.User;
import io.granary.node.transaction.Transaction;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * For whom commands run: the rights, database, protocol and transaction of a client, and whether the node trusts its requests. A
 * client with a connection is a {@link ClientSession}. A file that is loaded has no connection. Only one thread at a time uses a
 * caller.
 */
public interface Caller {

    /** What reports say of the client. */
    ClientProfile profile();

    /** The user whose rights the client has. */
    User user();

    /**
     * Whether the requests were accepted before: by the primary of this node, or by this node, which has written them to a file.
     * They are neither checked nor delayed.
     */
    boolean trusted();

    /** Whether Redis has written the requests of a trusted caller. */
    boolean isRedis();

    Transaction transaction();

    /** Notes that the transaction has begun or ended. */
    void refresh();

    /** The index of the selected database in the keyspace. */
    int database();

    void database(int index);

    /** Whether the client uses a standalone server inside the cluster. */
    boolean standalone();

    /** The number of the standalone server that the client uses; -1 for the node or its cluster. */
    int standaloneServer();

    boolean resp3();

    /** Whether the client may use keys of a slot that this node imports: ASKING. */
    boolean asking();

    /** Whether reads do not count as accesses to the keys: CLIENT NO-TOUCH. */
    boolean noTouch();

    /** What the client has asked for with CLIENT TRACKING, or null. */
    @Nullable KeyTracking tracking();

    /** Where native memory for the client comes from. */
    ByteBufAllocator allocator();
}
