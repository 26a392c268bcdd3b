package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.resp.Frame.Array;
import io.granary.resp.Frame.Bulk;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Contact;
import io.granary.tools.cluster.NodeEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TimelineTest {

    private static final String A = "a".repeat(40);
    private static final String B = "b".repeat(40);
    private static final String C = "c".repeat(40);

    private final Timeline timeline = new Timeline();
    private long nowMs = 1_000_000;

    /** A node as CLUSTER NODES shows it, with more fields of INFO and a problem. */
    private record Node(String id, String primary, String slots, String info, @Nullable Contact problem, String... configuration) {

        String line() {
            return String.join(" ", id, address() + "@1", primary.isEmpty() ? "master" : "slave", primary.isEmpty() ? "-" : primary,
                    "0", "0", "1", "connected", slots);
        }

        String address() {
            return "127.0.0.1:700" + (id.charAt(0) - 'a');
        }

        NodePicture picture(Topology topology) {
            Frame directives = new Array(Stream.of(configuration).<Frame>map(Bulk::of).toList());
            Sample sample = Sample.NONE.with(Map.of(Question.CONFIGURATION, directives, Question.INFO, Bulk.of("uptime_in_seconds:9\r\n"
                    + "role:" + (primary.isEmpty() ? "master" : "slave\r\nmaster_link_status:up") + "\r\n" + info)), 1);
            NodeEntry entry = topology.entries().get(id);
            Contact contact = problem == null ? new Contact.Answered() : problem;
            return new NodePicture(id, entry.address(), primary, topology.slotsOf(id), sample, Activity.UNKNOWN,
                    NodePicture.state(sample, entry, contact), contact);
        }
    }

    private static Node node(String id, String primary, String slots) {
        return new Node(id, primary, slots, "", null);
    }

    private Picture picture(Node... nodes) {
        nowMs += 1000;
        Topology topology = Topology.of(List.of(NodeEntry.parseAll(String.join("\n", Stream.of(nodes).map(Node::line).toList()))));
        return new Picture(nowMs, topology, Stream.of(nodes).map(node -> node.picture(topology)).toList());
    }

    /** The texts of the events, the first one first. */
    private List<String> events(Picture... pictures) {
        for (int i = 1; i < pictures.length; i++) {
            timeline.compare(pictures[i - 1], pictures[i]);
        }
        return new ArrayList<>(timeline.entries().stream().map(Timeline.Entry::text).toList()).reversed();
    }

    @Test
    void aFailoverIsNoMoveOfSlots() {
        assertThat(events(
                picture(node(A, "", "0-99"), node(B, A, ""), node(C, "", "100-16383")),
                picture(new Node(A, "", "", "", new Contact.Down("Connection refused")), node(B, "", "0-99"), node(C, "", "100-16383"))))
                .containsExactly("127.0.0.1:7000 does not answer: Connection refused",
                        "127.0.0.1:7001 has taken over 100 slots from 127.0.0.1:7000");
    }

    @Test
    void theStepsOfARebalanceAreOneEvent() {
        assertThat(events(
                picture(node(A, "", "0-999"), node(B, "", "1000-16383")),
                picture(node(A, "", "0-899"), node(B, "", "900-16383")),
                picture(node(A, "", "0-499"), node(B, "", "500-16383"))))
                .containsExactly("500 slots moved from 127.0.0.1:7000 to 127.0.0.1:7001");
    }

    @Test
    void failedWritesAreCounted() {
        assertThat(events(
                picture(new Node(A, "", "0-16383", "errorstat_OOM:count=3\r\naof_last_write_status:ok", null)),
                picture(new Node(A, "", "0-16383", "errorstat_OOM:count=5\r\naof_last_write_status:err", null)),
                picture(new Node(A, "", "0-16383", "errorstat_OOM:count=9\r\naof_last_write_status:err", null))))
                .containsExactly("127.0.0.1:7000 could not write its append-only file",
                        "127.0.0.1:7000 has refused 6 commands with OOM");
    }

    @Test
    void aChangedPasswordIsNotShown() {
        assertThat(events(
                picture(new Node(A, "", "0-16383", "", null, "requirepass", "old secret", "maxmemory", "0")),
                picture(new Node(A, "", "0-16383", "", null, "requirepass", "new secret", "maxmemory", "100"))))
                .containsExactlyInAnyOrder("127.0.0.1:7000: requirepass was changed", "127.0.0.1:7000: maxmemory is 100 now, was 0");
    }

    @Test
    void aNodeThatChangesTwiceCountsOnce() {
        Node small = new Node(A, "", "0-99", "", null, "maxmemory", "1");
        Node large = new Node(A, "", "0-99", "", null, "maxmemory", "2");
        Node other = new Node(B, "", "100-16383", "", null, "maxmemory", "1");
        assertThat(events(picture(small, other), picture(large, other), picture(small, other), picture(large, other),
                picture(large, new Node(B, "", "100-16383", "", null, "maxmemory", "2"))))
                .containsExactly("127.0.0.1:7000: maxmemory is 1 now, was 2", "2 nodes: maxmemory is 2 now, was 1");
    }

    @Test
    void fullSyncsAreCountedWithoutAGuessAboutTheReplicas() {
        assertThat(events(picture(new Node(A, "", "0-16383", "sync_full:0", null)),
                picture(new Node(A, "", "0-16383", "sync_full:2", null))))
                .containsExactly("127.0.0.1:7000 has sent all its data to a replica 2 times (full sync)");
    }

    @Test
    void aNodeThatStillRefusesTheToolDoesNotAnswerAgain() {
        Node refusing = new Node(A, "", "0-16383", "", Contact.after(new ErrorReply("WRONGPASS no")));
        assertThat(events(picture(node(A, "", "0-16383")), picture(refusing), picture(refusing)))
                .containsExactly("127.0.0.1:7000 refuses this tool: WRONGPASS no");
    }

    @Test
    void aRestartAndNodesThatComeAndGoAreEvents() {
        assertThat(events(
                picture(node(A, "", "0-16383"), node(B, A, "")),
                picture(new Node(A, "", "0-16383", "uptime_in_seconds:1", null), node(C, A, ""))))
                .containsExactlyInAnyOrder("127.0.0.1:7000 was restarted", "127.0.0.1:7002 has joined the cluster",
                        "127.0.0.1:7001 has left the cluster");
    }
}
