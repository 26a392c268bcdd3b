package io.granary.node.acl;

import io.granary.node.config.Latin1;
import io.granary.node.config.RedisCommands;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The commands by the names that ACL rules use. These are the original names, whatever {@code rename-command} says. */
final class KnownCommands {

    /** The categories of the modules of Redis 8. */
    private static final Set<String> MODULE_CATEGORIES = Set.of(
            "@search", "@json", "@timeseries", "@bloom", "@cuckoo", "@cms", "@topk", "@tdigest", "@array", "@vectorset", "@ratelimit");
    private static final Set<String> LOADING_MODULES = Set.of("module|load", "module|loadex", "module|unload");

    private final Supplier<? extends CommandTable<?>> table;
    private final boolean ofOtherVersions;
    private volatile @Nullable Map<String, Command<?>> byName;

    /**
     * @param table asked for when a rule is read for the first time
     * @param ofOtherVersions whether rules may come from another version or another server, which has other commands
     */
    KnownCommands(Supplier<? extends CommandTable<?>> table, boolean ofOtherVersions) {
        this.table = table;
        this.ofOtherVersions = ofOtherVersions;
    }

    /** All commands and subcommands, renamed and removed ones too. */
    List<? extends Command<?>> all() {
        return table.get().declared();
    }

    /** The command of this name in any case, a subcommand as {@code "config|get"}; null if there is none. */
    @Nullable Command<?> find(String name) {
        Map<String, Command<?>> known = byName;
        if (known == null) {
            known = new HashMap<>();
            for (Command<?> command : all()) {
                known.put(command.fullName(), command);
            }
            byName = known;
        }
        return known.get(name.toLowerCase(Locale.ROOT));
    }

    /** Whether Redis has a command that this version does not have. Rules may still name such a command. */
    boolean isMissing(String name) {
        String command = Latin1.lower(name).split("\\|", 2)[0];
        return find(command) == null && command.indexOf('.') < 0 && RedisCommands.has(command);
    }

    /**
     * Whether a rule may take away something that this version does not have: a category or a command, without the minus sign. Such a rule
     * changes nothing, but the file or the user with it must be usable. A rule that a client types may only name something that Redis or
     * a module of Redis has, because a mistake would leave the user a right that it should lose.
     */
    boolean mayForbid(String name) {
        String lower = Latin1.lower(name);
        if (lower.isEmpty() || lower.equals("@") || RuleText.hasBlanks(lower)) {
            return false;
        }
        return ofOtherVersions || MODULE_CATEGORIES.contains(lower) || LOADING_MODULES.contains(lower)
                || (lower.indexOf('.') > 0 && lower.charAt(0) != '@');
    }

    /** Whether a rule without its sign names a command or a category of this version. */
    boolean has(String name) {
        return name.startsWith("@") ? AclCategory.named(name.substring(1)) != null : find(name) != null;
    }

    /** The commands and subcommands of a category. */
    List<? extends Command<?>> of(AclCategory category) {
        return all().stream().filter(command -> (command.categoryBits() & category.bit()) != 0).toList();
    }
}
