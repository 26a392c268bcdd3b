package io.granary.node.acl;

import io.granary.slots.command.ChannelUse;
import io.granary.slots.command.Command;
import io.granary.slots.command.NameFilter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The keys that invalidation messages and keyspace notifications may name to one user. These are the user's readable keys
 * ({@link Visibility}), where the request is a subscription. Any thread may use it.
 */
public final class PushedKeys {

    private final UserRules rules;
    private final Map<Integer, NameFilter> byDatabase = new ConcurrentHashMap<>();
    /** The keys in a database that no {@code db=} rule names. */
    private final NameFilter elsewhere;

    PushedKeys(UserRules rules) {
        this.rules = rules;
        elsewhere = rules.unrestricted() ? NameFilter.ALL : readableIn(-1);
    }

    private NameFilter readableIn(int database) {
        return new Visibility(rules, database, selector -> selector.commands().allowAny(PushedKeys::subscribes)).readableKeys();
    }

    private static boolean subscribes(Command<?> command) {
        return command.channelUse() == ChannelUse.ALL || command.channelUse() == ChannelUse.ALL_PATTERNS
                || command.fullName().equals("client|tracking");
    }

    /** Whether the user may read every key of every database. */
    public boolean isAll() {
        return elsewhere.isAll();
    }

    /** @param database the number of the key's database, as clients know it */
    public boolean contains(int database, byte[] key) {
        boolean named = rules.selectors().stream().anyMatch(selector -> selector.databases() != null && selector.allowsDatabase(database));
        return (named ? byDatabase.computeIfAbsent(database, this::readableIn) : elsewhere).matches(key);
    }
}
