package io.granary.node.acl;

import io.granary.node.acl.BadRuleException.Problem;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The rule {@code db=0,1} of Valkey 9.1: which databases a command uses, and whether a selector allows them. */
final class DatabaseRule {

    static final String PREFIX = "db=";

    /** Commands that need all databases. */
    private static final Set<String> FOR_ALL = Set.of(
            "FLUSHALL", "CLUSTER MIGRATESLOTS", "CLUSTER CANCELSLOTMIGRATIONS", "CLUSTER FOLLOW", "CLUSTER FOLLOWED",
            "CLUSTER FLUSHSLOT", "TRIMSLOTS", "UNDO FLUSHALL", "COMPRESSION SLOTS", "COMPRESSION TRAIN");
    private static final long FOR_DATA = CommandFlag.READONLY.bit() | CommandFlag.WRITE.bit();

    private DatabaseRule() {}

    /** Parses the numbers behind {@link #PREFIX}. */
    static List<Integer> numbers(String rule) throws BadRuleException {
        Set<Integer> numbers = new TreeSet<>();
        for (String number : rule.substring(PREFIX.length()).split(",", -1)) {
            if (!number.matches("[0-9]{1,9}")) {
                throw new BadRuleException(Problem.SYNTAX);
            }
            numbers.add(Integer.parseInt(number));
        }
        return List.copyOf(numbers);
    }

    /**
     * The argument that names a database which is not allowed. If no argument does, because the command uses the selected database or
     * all of them, Valkey names the command. Null if the request is allowed.
     *
     * @param selected the database that the client has selected
     * @param databases how many there are
     */
    static @Nullable String denied(List<Integer> allowed, Command<?> command, Request request, int selected, int databases) {
        String name = command.name();
        boolean onlySelects = name.equals("SELECT") || name.equals("SWAPDB");
        // WATCH and scripts have keys, although they are no commands on data
        boolean usesSelected = !onlySelects && ((command.flagBits() & FOR_DATA) != 0 || command.keySpecs().any());
        boolean lacksAny = FOR_ALL.contains(name) && !IntStream.range(0, databases).allMatch(allowed::contains);
        if (lacksAny || (usesSelected && !allowed.contains(selected))) {
            return request.count() == 0 ? name : request.toText(0);
        }
        return switch (name) {
            case "SELECT" -> denied(allowed, request, 1);
            case "SWAPDB" -> {
                String first = denied(allowed, request, 1);
                yield first != null ? first : denied(allowed, request, 2);
            }
            case "MOVE" -> denied(allowed, request, 2);
            case "COPY" -> {
                String target = null;
                for (int i = 3; i + 1 < request.count(); i++) {
                    target = target == null && request.is(i, "DB") ? denied(allowed, request, i + 1) : target;
                }
                yield target;
            }
            default -> null;
        };
    }

    /** An argument that is no number is refused by the command. */
    private static @Nullable String denied(List<Integer> allowed, Request request, int argument) {
        if (argument >= request.count() || !Arguments.isInteger(request, argument)) {
            return null;
        }
        long number = Arguments.integer(request, argument);
        return allowed.stream().anyMatch(each -> each == number) ? null : Long.toString(number);
    }
}
