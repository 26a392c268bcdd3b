package io.granary.node.acl;

import io.granary.node.acl.BadRuleException.Problem;
import io.granary.node.config.Latin1;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Changes the command rules of a selector. A rule changes the rights, and its text is kept so that the rules can be shown and
 * saved. A new rule replaces an older one with the same name.
 */
final class CommandRules {

    private final KnownCommands commands;
    private boolean all;
    private BitSet exceptions = new BitSet();
    private final Map<Integer, Set<String>> firstArguments = new HashMap<>();
    /** By name, in the order in which they were given: whether it allows. */
    private final Map<String, Boolean> rules = new LinkedHashMap<>();

    CommandRules(KnownCommands commands) {
        this.commands = commands;
    }

    CommandRules(KnownCommands commands, CommandRights rights) {
        this.commands = commands;
        all = rights.all();
        exceptions = (BitSet) rights.exceptions().clone();
        rights.firstArguments().forEach((index, arguments) -> firstArguments.put(index, new HashSet<>(arguments)));
        rights.rules().forEach(rule -> rules.put(rule.substring(1), rule.charAt(0) == '+'));
    }

    CommandRights rights() {
        List<String> texts = new ArrayList<>(rules.size());
        rules.forEach((name, allow) -> texts.add((allow ? "+" : "-") + name));
        Map<Integer, Set<String>> arguments = new HashMap<>();
        firstArguments.forEach((index, allowed) -> arguments.put(index, Set.copyOf(allowed)));
        return new CommandRights(all, (BitSet) exceptions.clone(), Map.copyOf(arguments), List.copyOf(texts), commands);
    }

    /** Allows or forbids all commands, and drops all earlier rules. */
    void setAll(boolean allow) {
        all = allow;
        exceptions.clear();
        firstArguments.clear();
        rules.clear();
    }

    /** Applies a rule that begins with {@code +} or {@code -}. */
    void apply(String rule) throws BadRuleException {
        boolean allow = rule.charAt(0) == '+';
        String name = rule.substring(1);
        if (!allow && !commands.has(name) && commands.mayForbid(name)) {
            keep(Latin1.lower(name), false);
        } else if (name.startsWith("@")) {
            setCategory(name, allow);
        } else if (commands.isMissing(name)) {
            keep(Latin1.lower(name), allow);
        } else if (allow && name.indexOf('|') >= 0) {
            allowSubcommand(name);
        } else {
            Command<?> command = require(commands.find(name));
            set(command, allow);
            keep(command.fullName(), allow);
        }
    }

    private static <T> T require(@Nullable T known) throws BadRuleException {
        if (known == null) {
            throw new BadRuleException(Problem.UNKNOWN_COMMAND);
        }
        return known;
    }

    private void setCategory(String name, boolean allow) throws BadRuleException {
        AclCategory category = require(AclCategory.named(name.substring(1)));
        commands.of(category).forEach(command -> set(command, allow));
        keep(Latin1.lower(name), allow);
    }

    /** Allows a subcommand. For a command without subcommands it allows one first argument instead. */
    private void allowSubcommand(String name) throws BadRuleException {
        int bar = name.lastIndexOf('|');
        Command<?> command = require(commands.find(name.substring(0, bar)));
        String argument = Latin1.lower(name.substring(bar + 1));
        if (command.container() != null) {
            throw new BadRuleException(Problem.ARGUMENT_OF_SUBCOMMAND);
        }
        if (argument.isEmpty() || RuleText.hasBlanks(argument)) {
            throw new BadRuleException(Problem.SYNTAX);
        }
        if (command.subcommands().isEmpty()) {
            firstArguments.computeIfAbsent(command.index(), _ -> new HashSet<>()).add(argument);
        } else {
            set(require(commands.find(name)), true);
        }
        keep(Latin1.lower(name), true);
    }

    /** Changes the right to a command and to all its subcommands. */
    private void set(Command<?> command, boolean allow) {
        exceptions.set(command.index(), allow != all);
        firstArguments.remove(command.index());
        command.subcommands().forEach(sub -> exceptions.set(sub.index(), allow != all));
    }

    private void keep(String name, boolean allow) {
        rules.remove(name);
        if (name.indexOf('|') < 0) {
            rules.keySet().removeIf(older -> older.startsWith(name + '|'));
        }
        rules.put(name, allow);
    }
}
