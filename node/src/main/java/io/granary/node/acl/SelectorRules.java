package io.granary.node.acl;

import io.granary.node.acl.BadRuleException.Problem;
import io.granary.node.config.Latin1;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The rules of a selector that is being changed. */
final class SelectorRules {

    private final CommandRules commands;
    private boolean allKeys;
    /** The permissions by pattern. */
    private final Map<String, Integer> keys = new LinkedHashMap<>();
    private boolean allChannels;
    private final Set<String> channels = new LinkedHashSet<>();
    private @Nullable List<Integer> databases;

    /** Creates the rules of a new selector. It allows nothing, except all channels if {@code allChannels} is set. */
    SelectorRules(KnownCommands known, boolean allChannels) {
        commands = new CommandRules(known);
        this.allChannels = allChannels;
    }

    SelectorRules(KnownCommands known, Selector selector) {
        commands = new CommandRules(known, selector.commands());
        allKeys = selector.allKeys();
        selector.keys().forEach(pattern -> keys.put(pattern.names().text(), pattern.permissions()));
        allChannels = selector.allChannels();
        selector.channels().forEach(pattern -> channels.add(pattern.text()));
        databases = selector.databases();
    }

    Selector selector() {
        return new Selector(
                commands.rights(), allKeys,
                keys.entrySet().stream().map(key -> new KeyPattern(new NamePattern(key.getKey()), key.getValue())).toList(),
                allChannels, channels.stream().map(NamePattern::new).toList(), databases);
    }

    /** Applies a rule about commands, keys, channels or databases. */
    void apply(String rule) throws BadRuleException {
        switch (Latin1.lower(rule)) {
            case "allkeys", "~*" -> setAllKeys(true);
            case "resetkeys" -> setAllKeys(false);
            case "allchannels", "&*" -> setAllChannels(true);
            case "resetchannels" -> setAllChannels(false);
            case "alldbs" -> databases = null;
            case "resetdbs" -> databases = List.of();
            case "allcommands", "+@all" -> commands.setAll(true);
            case "nocommands", "-@all" -> commands.setAll(false);
            default -> applyPattern(rule);
        }
    }

    private void setAllKeys(boolean all) {
        allKeys = all;
        keys.clear();
    }

    private void setAllChannels(boolean all) {
        allChannels = all;
        channels.clear();
    }

    private void applyPattern(String rule) throws BadRuleException {
        if (Latin1.lower(rule).startsWith(DatabaseRule.PREFIX)) {
            databases = DatabaseRule.numbers(rule);
            return;
        }
        switch (rule.isEmpty() ? ' ' : rule.charAt(0)) {
            case '~', '%' -> addKeys(rule);
            case '&' -> addChannels(rule.substring(1));
            case '+', '-' -> commands.apply(rule);
            default -> throw new BadRuleException(Problem.SYNTAX);
        }
    }

    /** {@code ~pattern}, or {@code %} with {@code R}, {@code W} or both before the tilde. */
    private void addKeys(String rule) throws BadRuleException {
        if (allKeys) {
            throw new BadRuleException(Problem.KEYS_AFTER_ALL);
        }
        int tilde = rule.indexOf('~');
        // "%R" without a tilde stands for the empty pattern
        int end = tilde < 0 ? rule.length() : tilde;
        int permissions = rule.charAt(0) == '~' ? KeyPattern.READ_WRITE : permissions(rule.substring(1, end));
        String pattern = rule.substring(Math.min(rule.length(), end + 1));
        requireNoBlanks(pattern);
        keys.merge(pattern, permissions, (before, added) -> before | added);
    }

    private static int permissions(String letters) throws BadRuleException {
        return switch (Latin1.lower(letters)) {
            case "r" -> KeyPattern.READ;
            case "w" -> KeyPattern.WRITE;
            case "rw", "wr" -> KeyPattern.READ_WRITE;
            default -> throw new BadRuleException(Problem.SYNTAX);
        };
    }

    private void addChannels(String pattern) throws BadRuleException {
        if (allChannels) {
            throw new BadRuleException(Problem.CHANNELS_AFTER_ALL);
        }
        requireNoBlanks(pattern);
        channels.add(pattern);
    }

    private static void requireNoBlanks(String pattern) throws BadRuleException {
        if (RuleText.hasBlanks(pattern)) {
            throw new BadRuleException(Problem.SYNTAX);
        }
    }
}
