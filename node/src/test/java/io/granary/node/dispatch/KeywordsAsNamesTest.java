package io.granary.node.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Parameter;
import io.granary.slots.command.SlotCall;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.RequestsFromSyntax;
import io.granary.slots.transcript.RequestsFromSyntax.Part;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends every command that has keys, with keys, members and consumers that are named like its keywords, and with repeated options in any
 * order. The node ends if a command uses a key that routing and rights have not seen.
 */
@Tag("seeded")
@Tag("system")
class KeywordsAsNamesTest {

    private static final int REQUESTS = 20;
    private static final int REQUESTS_WITH_MOVABLE_KEYS = 1000;

    @ParameterizedTest
    @ValueSource(strings = {"no", "yes"})
    void commandsUseOnlyTheirDeclaredKeysAndTheFilesLoad(String clustered) {
        assertThat(SlotCall.class.desiredAssertionStatus()).as("the check of keys is on").isTrue();
        try (TestNode node = TestNode.start("--cluster-enabled", clustered, "--appendonly", "yes", "--appendfsync", "no");
                TestNode target = TestNode.start(); Connection client = node.connect()) {
            if (clustered.equals("yes")) {
                client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
                await().until(() -> !client.ask("SET", "string", "5").isError());
            }
            for (long seed : Seeds.of(1, 20)) {
                Random random = new Random(seed);
                for (Command<?> command : node.node().table().all()) {
                    if (!command.keySpecs().list().isEmpty() && !command.is(CommandFlag.PUBSUB)) {
                        try {
                            play(command, random, client, target.port());
                        } catch (RuntimeException failure) {
                            throw new AssertionError("seed " + seed + ", " + command + ": " + node.log(), failure);
                        }
                    }
                }
                assertFilesLoad(client, "seed " + seed);
            }
            assertThat(node.log()).doesNotContain("BUG REPORT", "wrong slot");
        }
    }

    private static void assertFilesLoad(Connection client, String what) {
        // a key that expires would change the result
        keys(client).forEach(key -> client.ask("PERSIST", key));
        client.ask("CLIENT", "PAUSE", "600000", "WRITE");
        List<String> keys = keys(client);
        assertThat(keys).as(what).hasSizeGreaterThan(50).doesNotHaveDuplicates()
                .allMatch(key -> client.ask("EXISTS", key).text().equals("1"));
        for (String load : List.of("LOADAOF", "RELOAD")) {
            assertThat(client.cli("DEBUG", load)).as(what).isEqualTo("OK");
            assertThat(keys(client)).as(what + ", " + load).containsExactlyInAnyOrderElementsOf(keys);
        }
        client.ask("CLIENT", "UNPAUSE");
    }

    private static List<String> keys(Connection client) {
        return client.ask("KEYS", "*").items().stream().map(Frame::text).toList();
    }

    private static void play(Command<?> command, Random random, Connection client, int targetPort) {
        List<String> keywords = new ArrayList<>(keywords(command.syntax().parameters()).distinct().toList());
        createKeys(command.group().name().toLowerCase(Locale.ROOT), keywords, client);
        RequestsFromSyntax requests = new RequestsFromSyntax(random.nextLong());
        List<String> lines = new ArrayList<>();
        for (int i = command.movableKeys() && !keywords.isEmpty() ? REQUESTS_WITH_MOVABLE_KEYS : REQUESTS; i > 0; i--) {
            // with few names, the keys of a request often share a slot
            Collections.shuffle(keywords, random);
            requests.withNames(keywords.subList(0, Math.min(2, keywords.size())));
            // the largest numbers would create values of gigabytes
            String line = next(command, requests, random).replace("4294967295", "700")
                    .replaceFirst("^migrate \\S+ \\S+", "migrate 127.0.0.1 " + targetPort);
            lines.addAll(command.is(CommandFlag.BLOCKING) ? List.of("MULTI", line, "EXEC")
                    : command.name().equals("EXEC") ? List.of("MULTI", line, "DISCARD") : List.of(line));
        }
        lines.add("UNWATCH");
        send(lines, client);
    }

    private static Stream<String> keywords(List<Parameter> parameters) {
        return parameters.stream().flatMap(each -> Stream.concat(Stream.ofNullable(each.token()), keywords(each.parts())))
                .filter(word -> !word.isEmpty());
    }

    /** Creates the sample value of a group of commands under its own name, and under each keyword. */
    private static void createKeys(String group, List<String> keywords, Connection client) {
        List<String> lines = new ArrayList<>();
        for (String name : Stream.concat(Stream.of(group), keywords.stream()).toList()) {
            lines.add("DEL " + name);
            RequestsFromSyntax.DATA.stream().filter(line -> line.contains(" " + group + " "))
                    .forEach(line -> lines.add(line.replace(" " + group + " ", " " + name + " ")));
        }
        send(lines, client);
    }

    /** A request that also has some options of a second one. Most of them come at its end. */
    private static String next(Command<?> command, RequestsFromSyntax requests, Random random) {
        List<Part> parts = requests.parts(command);
        parts.removeIf(part -> part.optional() && part.words().size() == 1 && random.nextInt(4) > 0);
        for (Part other : requests.parts(command)) {
            if (other.optional() && random.nextInt(other.words().size() == 1 ? 8 : 2) == 0) {
                parts.add(random.nextInt(3) > 0 ? parts.size() : 1 + random.nextInt(parts.size()), other);
            }
        }
        return RequestsFromSyntax.line(parts);
    }

    private static void send(List<String> lines, Connection client) {
        client.askAll(lines.stream().map(CommandLine::split).toList());
    }
}
