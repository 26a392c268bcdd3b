package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.command.Command;
import io.granary.slots.command.SlotCall;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.transcript.RequestsFromSyntax;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every request gets a reply, and a command that is refused has changed nothing. {@link InProcess} checks this for every command of every
 * test. This test sends requests at random for all commands, so that new commands are tested, too.
 */
class RefusedCommandsTest {

    private static final int REQUESTS = 50;
    private static final int MANY_SEEDS = 4000;

    /** A document with such a string is a tree. */
    private static final int LARGE_BYTES = 10_000;

    private static List<Command<SlotCall>> commands() {
        return DataCommands.FAMILIES.stream().flatMap(List::stream)
                .flatMap(command -> command.subcommands().isEmpty() ? Stream.of(command) : command.subcommands().stream())
                .toList();
    }

    @Test
    @Tag("seeded")
    @Tag("system")
    void theyHaveChangedNothing() {
        List<Command<SlotCall>> commands = commands();
        Set<String> done = new HashSet<>();
        long[] seeds = Seeds.of(100, MANY_SEEDS);
        try (InProcess server = WithModules.server(false, 1_000_000)) {
            for (long seed : seeds) {
                server.ask("FLUSHALL");
                RequestsFromSyntax.DATA.forEach(server::ask);
                if (seed % 2 == 1) {
                    server.ask("JSON.SET json $.large " + "\"\\\"" + "x".repeat(LARGE_BYTES) + "\\\"\"");
                }
                // long results are refused, too
                server.configure("proto-max-bulk-len", seed % 2 == 1 ? "20000" : "600");
                send(seed, server, commands, done);
            }
        }
        int percent = seeds.length < MANY_SEEDS ? 80 : 90;
        assertThat(done).as("commands that were not refused").hasSizeGreaterThan(commands.size() * percent / 100);
    }

    private static void send(long seed, InProcess server, List<Command<SlotCall>> commands, Set<String> done) {
        Random random = new Random(seed);
        RequestsFromSyntax requests = new RequestsFromSyntax(seed);
        for (int i = 0; i < REQUESTS; i++) {
            Command<SlotCall> command = commands.get(random.nextInt(commands.size()));
            String request = requests.next(command);
            try {
                if (!server.ask(request).isError()) {
                    done.add(command.fullName());
                }
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + request, e);
            }
        }
    }

    /** The first key must not change if the second one cannot. */
    @ParameterizedTest
    @ValueSource(strings = {"e $.x %s", "e $.x {", "s $ 1", "none $.x 1", "e $..y 1", "e $[ 1", "e $.x"})
    void severalDocumentsChangeTogetherOrNotAtAll(String second) {
        try (InProcess server = WithModules.server(false, 0)) {
            server.ask("JSON.SET d $ 1");
            server.ask("JSON.SET e $ {\"x\":0}");
            server.ask("SET s x");
            assertThat(server.ask("JSON.MSET d $ 2 " + second.formatted("[".repeat(127) + "]".repeat(127))).isError()).isTrue();
            assertThat(server.ask("JSON.GET d").text()).isEqualTo("1");
        }
    }
}
