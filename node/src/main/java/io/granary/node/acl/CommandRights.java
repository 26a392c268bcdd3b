package io.granary.node.acl;

import io.granary.node.config.Latin1;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The commands that a selector allows.
 *
 * @param all        whether the rules begin with {@code +@all}, which also allows commands of later versions
 * @param exceptions the indexes of the commands for which the opposite of {@code all} applies
 * @param firstArguments the allowed first arguments of commands that are otherwise forbidden, by the index of the command; in
 *     lower case
 * @param rules      the text of the rules after {@code +@all} or {@code -@all}
 * @param known      the commands that the indexes refer to
 */
record CommandRights(boolean all, BitSet exceptions, Map<Integer, Set<String>> firstArguments, List<String> rules, KnownCommands known) {

    /** No useful rule has a longer first argument. */
    private static final int FIRST_ARGUMENT_BYTES_MAX = 1024;

    /** Whether every command is allowed. */
    boolean unrestricted() {
        return all && exceptions.isEmpty();
    }

    boolean allow(Command<?> command, Request request) {
        return all != exceptions.get(command.index()) || command.is(CommandFlag.NO_AUTH)
                || (!firstArguments.isEmpty() && allowFirstArgument(command, request));
    }

    /** Whether a rule allows exactly this command, and not just its category or container. */
    boolean names(Command<?> command) {
        return rules.contains('+' + command.fullName());
    }

    /** Whether a rule allows an administrative command by its name, by its container, by a first argument or by {@code +@admin}. */
    boolean namesAdministrative(Command<?> command) {
        Command<?> container = command.container();
        return names(command) || (container != null && names(container)) || firstArguments.containsKey(command.index())
                || rules.contains("+@admin");
    }

    /** Whether at least one allowed command passes a test. */
    boolean allowAny(Predicate<Command<?>> test) {
        return known.all().stream().anyMatch(command -> all != exceptions.get(command.index()) && test.test(command));
    }

    private boolean allowFirstArgument(Command<?> command, Request request) {
        Set<String> allowed = firstArguments.get(command.index());
        return allowed != null && request.count() > 1 && request.length(1) <= FIRST_ARGUMENT_BYTES_MAX
                && allowed.contains(Latin1.lower(request.toText(1)));
    }

    /** As ACL LIST shows it: {@code "+@all -get"}. */
    String text() {
        String start = all ? "+@all" : "-@all";
        return rules.isEmpty() ? start : start + ' ' + String.join(" ", rules);
    }
}
