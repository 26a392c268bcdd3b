package io.granary.node.acl;

import io.granary.slots.command.Command;
import io.granary.slots.command.Reach;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A set of commands, keys and channels. A request is allowed if at least one selector of the user allows all of it.
 *
 * @param allKeys  whether {@code ~*} was given; {@code keys} is empty then
 * @param allChannels whether {@code &*} was given; {@code channels} is empty then
 * @param databases the numbers of the allowed databases; null for all
 */
public record Selector(
        CommandRights commands, boolean allKeys, List<KeyPattern> keys, boolean allChannels, List<NamePattern> channels,
        @Nullable List<Integer> databases) {

    boolean unrestricted() {
        return commands.unrestricted() && allKeys && allChannels && databases == null;
    }

    /**
     * Whether the selector is enough for a command with this reach, provided that its command rules allow the command.
     *
     * @param tenant {@link UserRules#isTenant} of the user who has the selector
     */
    boolean grants(Command<?> command, Reach reach, boolean tenant) {
        return switch (reach) {
            case REQUEST, FILTERED -> true;
            case ALL_KEYS -> ownsAllKeys() || commands.names(command);
            case SHARED -> (ownsAllKeys() && databases == null) || commands.names(command);
            case ADMINISTRATION -> !tenant || ownsAllKeys() || commands.namesAdministrative(command);
        };
    }

    private boolean ownsAllKeys() {
        return allKeys || allowsPrefixes(List.of(""), KeyPattern.READ_WRITE);
    }

    boolean allowsDatabase(int database) {
        return databases == null || databases.contains(database);
    }

    boolean allowsToReadAllKeys() {
        return allKeys || keys.stream().anyMatch(KeyPattern::allowsToReadAll);
    }

    /** Whether all keys with these prefixes may be used in a way. */
    boolean allowsPrefixes(List<String> prefixes, int needed) {
        return allKeys || prefixes.stream().allMatch(prefix -> keys.stream().anyMatch(pattern -> pattern.allowsPrefix(prefix, needed)));
    }

    /** The command rules as ACL GETUSER shows them. */
    public String commandsText() {
        return commands.text();
    }

    /** The key patterns as ACL GETUSER shows them. */
    public String keysText() {
        return allKeys ? "~*" : keys.stream().map(KeyPattern::rule).collect(Collectors.joining(" "));
    }

    /** The channel patterns as ACL GETUSER shows them. */
    public String channelsText() {
        return allChannels ? "&*" : channels.stream().map(pattern -> '&' + pattern.text()).collect(Collectors.joining(" "));
    }

    /** The rule about databases, as ACL GETUSER of Valkey shows it. */
    public String databasesText() {
        return databases == null ? "alldbs" : databases.isEmpty() ? "resetdbs"
                : DatabaseRule.PREFIX + databases.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** The rules of a root selector and of further ones, as ACL LIST shows them. */
    static String text(List<Selector> selectors) {
        return selectors.getFirst().text()
                + selectors.stream().skip(1).map(selector -> " (" + selector.text() + ')').collect(Collectors.joining());
    }

    private String text() {
        String keysText = keysText();
        String channelsText = channelsText();
        return (allKeys || !keys.isEmpty() ? keysText + ' ' : "") + (allChannels ? "" : "resetchannels ")
                + (allChannels || !channels.isEmpty() ? channelsText + ' ' : "")
                + (databases == null ? "" : databasesText() + ' ') + commandsText();
    }
}
