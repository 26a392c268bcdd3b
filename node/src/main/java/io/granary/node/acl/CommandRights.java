package io.granary.node.acl;

import io.granary.node.config.Latin1;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The commands that a selector allows.
 *
 * @param all        whether the rules begin with {@code +@all}, which also allows commands of later versions
 * @param exceptions the indexes of the commands for which the opposite of {@code all} applies
 * @param firstArguments the allowed first arguments of commands that are otherwise forbidden, by the index of the command; in
 *     lower case
 * @param rules      the text of the rules after {@code +@all} or {@code -@all}
 */
record CommandRights(boolean all, BitSet exceptions, Map<Integer, Set<String>> firstArguments, List<String> rules) {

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
