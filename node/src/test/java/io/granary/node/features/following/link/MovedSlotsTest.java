package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.features.following.SlotMoves;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** A slot moves at the followed cluster, so the link of its new owner copies it. */
@Tag("system")
final class MovedSlotsTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final String KEY = new SlotTags().of(0);

    /** DUMP is STRLEN at the source, so it fails for a list while its transaction runs. */
    @Simulated
    void anErrorOfDumpIsNoMissingKey() throws IOException {
        try (EmbeddedCluster source = EmbeddedCluster.start(2, "--rename-command", "DUMP", "", "--rename-command", "STRLEN", "DUMP");
                EmbeddedCluster target = EmbeddedCluster.start(1);
                Connection owner = Connection.to(source.node(0).port()); Connection node = Connection.to(target.node(0).port())) {
            owner.ask("RPUSH", KEY, "value");
            node.ask("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.node(0).port()));
            await().atMost(LONG).until(() -> node.ask("EXISTS", KEY).text().equals("1"));

            SlotMoves.move(source.node(0), source.node(1), 0, 0);

            await().atMost(LONG).untilAsserted(
                    () -> assertThat(node.ask("CLUSTER", "FOLLOW", "STATUS").text()).contains("the source answers DUMP with '-WRONGTYPE"));
            // neither the deletions of the former owner nor the copy that cannot end have removed the key
            assertThat(node.ask("EXISTS", KEY).text()).isEqualTo("1");
        }
    }

    @Simulated
    void aSlotKeepsItsAttributes() throws IOException {
        assertThat(fullSyncsForAttributes("+@all")).isEqualTo("1");
    }

    @Simulated
    void attributesThatTheUserMayNotReadArriveInASnapshot() throws IOException {
        assertThat(fullSyncsForAttributes("-getlimit")).isEqualTo("2");
    }

    /** As Redis 8.12. */
    @Simulated
    void aSourceWithoutLimitsKeepsItsBlessedKeys() throws IOException {
        try (EmbeddedCluster source = EmbeddedCluster.start(2, "--rename-command", "GETLIMIT", "");
                EmbeddedCluster target = EmbeddedCluster.start(1)) {
            moveWhileFollowing(source, target, "+@all");

            assertThat(OneRequest.cli(target.node(0), "BLESS", "GET", KEY)).contains("NO-EVICT");
            assertThat(fullSyncs(source)).isEqualTo("1");
        }
    }

    private static String fullSyncsForAttributes(String rule) throws IOException {
        try (EmbeddedCluster source = EmbeddedCluster.start(2); EmbeddedCluster target = EmbeddedCluster.start(1)) {
            moveWhileFollowing(source, target, rule);

            assertThat(OneRequest.cli(target.node(0), "BLESS", "GET", KEY)).contains("NO-EVICT");
            assertThat(OneRequest.cli(target.node(0), "GETLIMIT", KEY)).contains("MAXLEN", "5");
            return fullSyncs(source);
        }
    }

    /** @param rule the last ACL rule of the user that follows */
    private static void moveWhileFollowing(EmbeddedCluster source, EmbeddedCluster target, String rule) throws IOException {
        source.nodes().forEach(node -> OneRequest.ask(node, "ACL", "SETUSER", "mover", "on", ">secret", "~*", "+@all", rule));
        OneRequest.ask(source.node(0), "RPUSH", KEY, "first");
        OneRequest.ask(source.node(0), "LIMIT", KEY, "MAXLEN", "5");
        OneRequest.ask(source.node(0), "BLESS", "SET", KEY, "NO-EVICT");
        OneRequest.ask(target.node(0), "CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.node(0).port()),
                "AUTH", "mover", "secret");
        awaitLength(target, "1");

        SlotMoves.move(source.node(0), source.node(1), 0, 0);

        OneRequest.ask(source.node(1), "RPUSH", KEY, "second");
        awaitLength(target, "2");
        // the attributes follow the value, and this element follows them
        OneRequest.ask(source.node(1), "RPUSH", KEY, "third");
        awaitLength(target, "3");
    }

    private static void awaitLength(EmbeddedCluster target, String length) {
        await().atMost(LONG).untilAsserted(() -> {
            assertThat(SourceNode.status(target.node(0))).doesNotContain("connecting", "copying");
            assertThat(OneRequest.reply(target.node(0).port(), "LLEN", KEY).text()).isEqualTo(length);
        });
    }

    /** Those of the slot's new owner. */
    private static String fullSyncs(EmbeddedCluster source) {
        return UpstreamServers.parseInfo(OneRequest.reply(source.node(1).port(), "INFO", "stats").text()).get("sync_full");
    }
}
