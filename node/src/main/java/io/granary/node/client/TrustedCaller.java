package io.granary.node.client;

import io.granary.node.acl.User;
import io.granary.node.transaction.Transaction;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/** A caller without a connection: a file that is loaded, or the node itself. */
public final class TrustedCaller implements Caller {

    private final ClientProfile profile;
    private final User user;
    private final ByteBufAllocator allocator;
    private final Transaction transaction = new Transaction();
    private int database;
    private boolean redis;

    public TrustedCaller(ClientRegistry registry, ByteBufAllocator allocator) {
        this.profile = new ClientProfile("", "", null, -1, registry.nowMs());
        this.user = registry.users().defaultUser();
        this.allocator = allocator;
    }

    @Override
    public ClientProfile profile() {
        return profile;
    }

    @Override
    public User user() {
        return user;
    }

    @Override
    public boolean trusted() {
        return true;
    }

    @Override
    public boolean isRedis() {
        return redis;
    }

    public void isRedis(boolean value) {
        redis = value;
    }

    @Override
    public Transaction transaction() {
        return transaction;
    }

    @Override
    public void refresh() {
        // Nothing depends on the transaction.
    }

    @Override
    public int database() {
        return database;
    }

    @Override
    public void database(int index) {
        database = index;
        profile.database(index);
    }

    @Override
    public boolean standalone() {
        return false;
    }

    @Override
    public int standaloneServer() {
        return -1;
    }

    @Override
    public boolean resp3() {
        return false;
    }

    @Override
    public boolean asking() {
        return false;
    }

    @Override
    public boolean noTouch() {
        return false;
    }

    @Override
    public @Nullable KeyTracking tracking() {
        return null;
    }

    @Override
    public ByteBufAllocator allocator() {
        return allocator;
    }
}
