package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Gives equal values of each type different histories, and sends them the same random requests. All must reply and change alike, and so
 * must their replicas. {@code equal-data.txt} has the values.
 */
@Tag("seeded")
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EqualDataTest {

    /** As in Redis, a digest includes an expired key until a lookup or the active expiry has deleted it. */
    private static final List<String> DIGESTS = List.of("EXISTS % %other", "DEBUG DIGEST-VALUE % %other");
    private static final List<String> RESET = List.of("COPY %first % REPLACE", "DEL %other");

    /** Many requests from the synopsis destroy the value, so it is reset after so many. */
    private static final int WRITES_PER_RESET = 20;

    /** The requests that list a hash or a set. */
    private static final Pattern LISTING = Pattern.compile("(?i)(hgetall|hkeys|hvals|smembers|sinter|sunion|sdiff|[hsz]scan) .*");

    private enum History {
        WRITTEN,
        /** Has had many more elements. So it is a tree, even if it is small. */
        SHRUNK,
        LOADED,
        RESTORED,
        COPIED,
        MOVED,
        /** Was at the replica of a moved slot, which then became the primary. */
        PROMOTED
    }

    /** The slot with the values of one history. */
    private record Form(History history, String tag, Connection primary, Connection replica) {

        List<Frame> ask(Connection node, EqualValue value, List<String> requests) {
            return node.askAll(requests.stream().map(request -> CommandLine.split(request.replace("%", tag + value.name()))).toList());
        }

        List<Frame> prepare(Connection node, EqualValue value, List<String> requests) {
            List<Frame> replies = ask(node, value, requests);
            assertThat(replies.stream().filter(Frame::isError).findFirst()).as("%s, %s", value, history).isEmpty();
            return replies;
        }
    }

    private final List<EqualValue> values = EqualValue.all();
    private final List<Connection> nodes = new ArrayList<>();
    private final List<Form> forms = new ArrayList<>();
    private EmbeddedCluster cluster;

    String compression() {
        return "no";
    }

    /** Precedes the requests for one history, and for one value. */
    void beforeWrites(List<EmbeddedNode> all, SlotSet slots) {
        // a subclass changes how the nodes store these slots
    }

    /** Nodes 0 and 1 begin as the primaries, and 2 and 3 as their replicas. */
    @BeforeAll
    void giveTheValuesTheirHistories() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(2, 1, "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0",
                "--cluster-node-timeout", "60000", "--hash-max-listpack-entries", "150", "--set-max-intset-entries", "150",
                "--stream-node-max-entries", "10", "--hll-sparse-max-bytes", "200", "--save", "", "--bitmap-default-roaring", "yes",
                "--compression", compression());
        for (EmbeddedNode node : cluster.nodes()) {
            nodes.add(Connection.to(node.port()));
            nodes.getLast().ask("READONLY");
        }
        // DEBUG RELOAD cannot save during a full sync
        awaitReplica(nodes.get(0), nodes.get(2));
        create(History.LOADED, 0);
        assertThat(nodes.get(0).ask("DEBUG", "RELOAD").text()).isEqualTo("OK");
        awaitReplica(nodes.get(0), nodes.get(2));
        awaitReplica(nodes.get(1), nodes.get(3));
        Stream.of(History.WRITTEN, History.SHRUNK, History.RESTORED, History.COPIED).forEach(history -> create(history, 0));
        move(create(History.MOVED, 1), 1, 0);
        Form promoted = create(History.PROMOTED, 0);
        move(promoted, 0, 1);
        assertThat(nodes.get(3).ask("CLUSTER", "FAILOVER").text()).isEqualTo("OK");
        awaitOwner(promoted, 3);
    }

    @AfterAll
    void stop() {
        nodes.forEach(Connection::close);
        cluster.close();
    }

    private Form create(History history, int owner) {
        // all tags have the same length, because error replies truncate the arguments that they quote
        String tag = IntStream.range(10, 100).mapToObj(i -> "{form" + history.ordinal() + i + "}")
                .filter(each -> isOwner(cluster.node(0), each, owner)).findFirst().orElseThrow();
        boolean promoted = history == History.PROMOTED;
        Form form = new Form(history, tag, nodes.get(promoted ? 3 : 0), nodes.get(promoted ? 1 : 2));
        forms.add(history == History.WRITTEN ? 0 : forms.size(), form);
        beforeWrites(cluster.nodes(), SlotSet.of(slot(tag)));
        Connection node = nodes.get(owner);
        for (EqualValue value : values) {
            form.prepare(node, value, value.requests("make", new Random(Seeds.first())));
            String key = tag + value.name();
            switch (history) {
                case SHRUNK -> form.prepare(node, value, value.requests("detour", new Random(Seeds.first())));
                case COPIED -> form.prepare(node, value, List.of("COPY % %copy", "RENAME %copy %"));
                case RESTORED -> assertThat(node.ask("RESTORE", key, "0", node.ask("DUMP", key).text(), "REPLACE").text()).isEqualTo("OK");
                default -> { }
            }
        }
        return form;
    }

    private static int slot(String tag) {
        return Slot.of(tag.getBytes(StandardCharsets.US_ASCII));
    }

    private boolean isOwner(EmbeddedNode asked, String tag, int owner) {
        return asked.view().owner(slot(tag)).id().equals(cluster.node(owner).id());
    }

    private void move(Form form, int from, int to) {
        String slot = Integer.toString(slot(form.tag));
        assertThat(nodes.get(from).ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", cluster.node(to).id().hex()).text())
                .isEqualTo("OK");
        awaitOwner(form, to);
    }

    private void awaitOwner(Form form, int owner) {
        await().until(() -> cluster.nodes().stream().allMatch(node -> isOwner(node, form.tag, owner))
                && !nodes.get(owner).ask("SET", form.tag, "served").isError());
    }

    private static void awaitReplica(Connection primary, Connection replica) {
        long offset = Long.parseLong(primary.ask("ROLE").items().get(1).text());
        await().pollInSameThread().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(1)).until(() -> {
            List<Frame> role = replica.ask("ROLE").items();
            return role.size() > 3 && role.get(3).text().equals("connected") && Long.parseLong(role.get(4).text()) >= offset;
        });
    }

    @ParameterizedTest
    @FieldSource("values")
    void allFormsAndTheirReplicasBehaveEqually(EqualValue value) {
        Random random = new Random(Seeds.first());
        forms.forEach(form -> form.prepare(form.primary, value, List.of("COPY % %first")));
        for (int round = 0; round < Tier.size(1, 10); round++) {
            beforeWrites(cluster.nodes(), SlotSet.of(forms.stream().mapToInt(form -> slot(form.tag))));
            read(value, value.requests("read", random));
            read(value, value.fromSyntax(false, random));
            write(value, value.requests("write", random));
            read(value, value.requests("read", random));
            read(value, DIGESTS);
            writeFreely(value, value.requests("free", random));
            for (List<String> writes : value.fromSyntax(true, random).stream().gather(Gatherers.windowFixed(WRITES_PER_RESET)).toList()) {
                forms.forEach(form -> form.prepare(form.primary, value, RESET));
                write(value, writes);
                read(value, DIGESTS);
            }
            forms.forEach(form -> form.prepare(form.primary, value, RESET));
        }
    }

    /** Sends writes whose results may differ from form to form, but not between a primary and its replica. */
    private void writeFreely(EqualValue value, List<String> requests) {
        if (requests.isEmpty()) {
            return;
        }
        for (Form form : forms) {
            form.prepare(form.primary, value, requests);
            awaitReplica(form.primary, form.replica);
            assertThat(form.prepare(form.replica, value, DIGESTS)).as("%s, the replica of %s", value, form.history)
                    .isEqualTo(form.prepare(form.primary, value, DIGESTS));
        }
    }

    private void read(EqualValue value, List<String> requests) {
        List<Frame> expected = write(value, requests);
        awaitReplica(nodes.get(0), nodes.get(2));
        awaitReplica(nodes.get(3), nodes.get(1));
        forms.forEach(form -> compare(value, requests, expected, form, form.replica));
    }

    /** Sends requests to the primaries of all forms. Returns their common replies. */
    private List<Frame> write(EqualValue value, List<String> requests) {
        Form first = forms.getFirst();
        List<Frame> expected = first.ask(first.primary, value, requests);
        forms.stream().skip(1).forEach(form -> compare(value, requests, expected, form, form.primary));
        return expected;
    }

    private void compare(EqualValue value, List<String> requests, List<Frame> expected, Form form, Connection node) {
        List<Frame> replies = form.ask(node, value, requests);
        for (int i = 0; i < requests.size(); i++) {
            if (!replies.get(i).equals(expected.get(i))) {
                // As in Redis, a value that has once exceeded the limits of a listpack has no order.
                boolean anyOrder = (!value.isOrdered() || form.history == History.SHRUNK) && LISTING.matcher(requests.get(i)).matches();
                assertThat(words(replies.get(i), form, anyOrder))
                        .as("%s, %s, at the %s: %s", value, form.history, node == form.primary ? "primary" : "replica", requests.get(i))
                        .isEqualTo(words(expected.get(i), forms.getFirst(), anyOrder));
            }
        }
    }

    private static List<String> words(Frame reply, Form form, boolean sorted) {
        Stream<String> words = reply instanceof Frame.Array array
                ? array.items().stream().flatMap(item -> words(item, form, false).stream())
                : Stream.of(reply.toString().replace(form.tag, ""));
        return (sorted ? words.sorted() : words).toList();
    }
}
