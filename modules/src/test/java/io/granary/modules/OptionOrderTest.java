package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.command.Command;
import io.granary.slots.command.SlotCall;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.transcript.RequestsFromSyntax;
import io.granary.slots.transcript.RequestsFromSyntax.Part;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients send the options of a command in any order. */
@Tag("seeded")
@Tag("system")
class OptionOrderTest {

    private static final int TRIES = Tier.size(5, 15);
    private static final long SEED = Seeds.first();

    /** Commands whose options have a fixed order in Redis and Valkey, too. */
    private static final Set<String> FIXED = Set.of("xtrim", "vadd", "zmovemember");

    @Test
    void optionsThatStandTogetherMayChangePlaces() {
        Random random = new Random(SEED);
        RequestsFromSyntax requests = new RequestsFromSyntax(SEED).withRightCounts();
        List<String> refused = new ArrayList<>();
        int swapped = 0;
        try (InProcess server = WithModules.server(false, 1_000_000)) {
            server.configure("proto-max-bulk-len", "20000");
            for (Command<SlotCall> command : commands()) {
                for (int i = 0; i < TRIES; i++) {
                    List<Part> parts = requests.parts(command);
                    int first = neighbours(parts, random);
                    if (first >= 0 && answers(server, parts)) {
                        parts.add(first, parts.remove(first + 1));
                        swapped++;
                        if (!answers(server, parts)) {
                            refused.add(RequestsFromSyntax.line(parts));
                        }
                    }
                }
            }
        }
        assertThat(refused).as("seed " + SEED).isEmpty();
        assertThat(swapped).isGreaterThan(10 * TRIES);
    }

    private static List<Command<SlotCall>> commands() {
        return DataCommands.FAMILIES.stream().flatMap(List::stream)
                .flatMap(command -> command.subcommands().isEmpty() ? Stream.of(command) : command.subcommands().stream())
                .filter(command -> !FIXED.contains(command.fullName())).toList();
    }

    /** The place of an option with another one after it, or -1. */
    private static int neighbours(List<Part> parts, Random random) {
        int[] places = IntStream.range(0, parts.size() - 1).filter(i -> isOption(parts.get(i)) && isOption(parts.get(i + 1))).toArray();
        return places.length == 0 ? -1 : places[random.nextInt(places.length)];
    }

    /** Also fields with a number in front of them are an option: {@code FIELDS 1 name}. */
    private static boolean isOption(Part part) {
        return part.optional() || (part.words().size() > 2 && List.of("FIELDS", "MEMBERS").contains(part.words().getFirst()));
    }

    private static boolean answers(InProcess server, List<Part> parts) {
        server.ask("FLUSHALL");
        RequestsFromSyntax.DATA.forEach(server::ask);
        return !server.ask(RequestsFromSyntax.line(parts)).isError();
    }
}
