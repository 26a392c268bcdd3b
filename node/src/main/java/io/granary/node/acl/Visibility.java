package io.granary.node.acl;

import io.granary.slots.command.ChannelUse;
import io.granary.slots.command.Command;
import io.granary.slots.command.NameFilter;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The names that one request of a user may show or change.
 *
 * <p>A user sees the keys of each selector that allows the request, or any command on keys. So a role that only adds {@code +scan} lists
 * the keys of the user's other rules, whereas the selector {@code (~* +info)} reveals no name to SCAN. The same holds for channels.
 */
public final class Visibility {

    private final UserRules rules;
    private final int database;
    private final Predicate<Selector> allowsRequest;

    /** @param database the number of the selected database, as the client knows it */
    Visibility(UserRules rules, int database, Predicate<Selector> allowsRequest) {
        this.rules = rules;
        this.database = database;
        this.allowsRequest = allowsRequest;
    }

    public NameFilter readableKeys() {
        return keys(selectors(command -> command.keySpecs().any()), KeyPattern.READ);
    }

    /** The keys whose content the request may read. Only the selectors that allow it count, as for a key in the request. */
    public NameFilter queryableKeys() {
        return keys(rules.selectors().stream().filter(allowsRequest), KeyPattern.READ);
    }

    /** Only the selectors that allow the request count, as for a key in the request. */
    public NameFilter writableKeys() {
        return keys(rules.selectors().stream().filter(allowsRequest), KeyPattern.WRITE);
    }

    /** The readable keys, or all keys if the user has no key pattern or may replicate all data. */
    public NameFilter countedKeys() {
        NameFilter readable = readableKeys();
        return readable.isAll() || rules.selectors().stream().allMatch(selector -> !selector.allKeys() && selector.keys().isEmpty())
                || rules.selectors().stream().anyMatch(this::replicates) ? NameFilter.ALL : readable;
    }

    private boolean replicates(Selector selector) {
        return selector.commands().allowAny(
                command -> command.name().equals("PSYNC") && selector.grants(command, command.reach(), rules.isTenant()));
    }

    public NameFilter usableChannels() {
        return NameFilter.of(selectors(command -> command.channelUse() != ChannelUse.NONE)
                .flatMap(selector -> selector.allChannels() ? Stream.of("*") : selector.channels().stream().map(NamePattern::text))
                .toList());
    }

    private Stream<Selector> selectors(Predicate<Command<?>> usesNames) {
        return rules.selectors().stream().filter(selector -> allowsRequest.test(selector) || selector.commands().allowAny(usesNames));
    }

    private NameFilter keys(Stream<Selector> selectors, int permission) {
        return NameFilter.of(selectors.filter(selector -> selector.allowsDatabase(database))
                .flatMap(selector -> selector.allKeys() ? Stream.of("*") : selector.keys().stream()
                        .filter(pattern -> (pattern.permissions() & permission) != 0).map(pattern -> pattern.names().text()))
                .toList());
    }
}
