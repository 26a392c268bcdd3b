package io.granary.node.acl;

import io.granary.node.acl.Denial.Reason;
import io.granary.resp.Request;
import io.granary.slots.command.ChannelUse;
import io.granary.slots.command.Command;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.command.Reach;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a user may run a request. It runs before each command of a restricted user, so it allocates no memory for an
 * allowed request. An instance belongs to one thread.
 */
public final class PermissionCheck implements KeyVisitor {

    private List<KeyPattern> patterns = List.of();
    private Request request = new Request();
    /** The index of the first key that no pattern allows; 0 for none. */
    private int deniedKey;

    /**
     * Why the request is denied; null if it is allowed.
     *
     * @param database the number of the database that the client has selected
     * @param databases how many databases there are
     */
    public @Nullable Denial denial(UserRules rules, Command<?> command, Request checked, int database, int databases) {
        if (rules.unrestricted()) {
            return null;
        }
        Denial worst = null;
        List<Selector> selectors = rules.selectors();
        for (int i = 0; i < selectors.size(); i++) {
            Denial denial = denial(rules, selectors.get(i), command, checked, database, databases);
            if (denial == null) {
                return null;
            }
            worst = worst == null || denial.saysMoreThan(worst) ? denial : worst;
        }
        return worst;
    }

    /** Whether the user may run the request and, with the same selector, read every key. */
    public boolean allowsWithAllKeys(UserRules rules, Command<?> command, Request checked, int database, int databases) {
        return rules.unrestricted() || rules.selectors().stream().anyMatch(
                selector -> selector.allowsToReadAllKeys() && denial(rules, selector, command, checked, database, databases) == null);
    }

    /**
     * Whether the user may run the request and, with the same selector, read all keys with these prefixes, and write them if
     * {@code written}.
     */
    public boolean allowsWithPrefixes(
            UserRules rules, Command<?> command, Request checked, int database, int databases, List<String> prefixes, boolean written) {
        int needed = written ? KeyPattern.READ_WRITE : KeyPattern.READ;
        return rules.unrestricted() || rules.selectors().stream().anyMatch(selector -> selector.allowsPrefixes(prefixes, needed)
                && denial(rules, selector, command, checked, database, databases) == null);
    }

    /** Whether the user may run the request as if its reach were {@link Reach#SHARED}. */
    public boolean allowsShared(UserRules rules, Command<?> command, Request checked, int database, int databases) {
        return rules.unrestricted() || rules.selectors().stream().anyMatch(
                selector -> selector.grants(command, Reach.SHARED, rules.isTenant())
                        && denial(rules, selector, command, checked, database, databases) == null);
    }

    /** What a request that the user may run can show and change. */
    public Visibility visibility(UserRules rules, Command<?> command, Request checked, int database, int databases) {
        return new Visibility(rules, database, selector -> denial(rules, selector, command, checked, database, databases) == null);
    }

    private @Nullable Denial denial(UserRules rules, Selector selector, Command<?> command, Request checked, int database, int databases) {
        List<Integer> allowed = selector.databases();
        String denied = allowed == null ? null : DatabaseRule.denied(allowed, command, checked, database, databases);
        if (denied != null) {
            return new Denial(Reason.DATABASE, 0, denied);
        }
        if (!selector.commands().allow(command, checked) || !selector.grants(command, command.reach(), rules.isTenant())) {
            return new Denial(Reason.COMMAND, 0);
        }
        if (!selector.allKeys() && checked.count() > 1) {
            request = checked;
            patterns = selector.keys();
            deniedKey = 0;
            if (command.hasOneKey()) {
                visit(command.firstKey(), command.oneKeyFlags());
            } else {
                command.keys(checked, this);
            }
            if (deniedKey > 0) {
                return new Denial(Reason.KEY, deniedKey);
            }
        }
        return selector.allChannels() || command.channelUse() == ChannelUse.NONE ? null
                : deniedChannel(selector.channels(), command.channelUse(), checked);
    }

    @Override
    public void visit(int argument, int keyFlags) {
        // acl_check_cmd of scripts may pass a command without its arguments.
        if (argument < request.count() && deniedKey == 0 && (keyFlags & KeyFlag.NOT_KEY.bit()) == 0
                && !allowed(argument, KeyPattern.needed(keyFlags))) {
            deniedKey = argument;
        }
    }

    private boolean allowed(int key, int needed) {
        long head = NamePattern.head(request, key);
        for (int i = 0; i < patterns.size(); i++) {
            if (patterns.get(i).allows(request, key, head, needed)) {
                return true;
            }
        }
        return false;
    }

    private static @Nullable Denial deniedChannel(List<NamePattern> channels, ChannelUse use, Request request) {
        int last = use == ChannelUse.FIRST ? Math.min(1, request.count() - 1) : request.count() - 1;
        for (int i = 1; i <= last; i++) {
            int argument = i;
            boolean allowed = use == ChannelUse.ALL_PATTERNS
                    ? channels.stream().anyMatch(channel -> channel.text().equals(request.toText(argument)))
                    : channels.stream().anyMatch(channel -> channel.matches(request, argument, NamePattern.head(request, argument)));
            if (!allowed) {
                return new Denial(Reason.CHANNEL, i);
            }
        }
        return null;
    }
}
