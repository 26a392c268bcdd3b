package io.granary.node.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;

/** What CLIENT LIST has beyond Redis 7.4. */
class ClientListTest {

    @Test
    void theIdsOfSeveralFiltersAddUp() {
        try (TestNode node = TestNode.start(); Connection one = Connection.raw(node); Connection other = Connection.raw(node)) {
            String first = one.ask("CLIENT", "ID").text();
            String second = other.ask("CLIENT", "ID").text();
            assertThat(one.ask("CLIENT", "LIST", "ID", first, "ID", second).text().lines()).hasSize(2);
            assertThat(one.ask("CLIENT", "LIST", "NOT-ID", first, "NOT-ID", second).text()).isEmpty();
        }
    }

    @Test
    void aClientHasItsBytesAndItsAnsweredCommands() {
        try (TestNode node = TestNode.start(); Connection worker = Connection.raw(node); Connection operator = Connection.raw(node)) {
            worker.cli("PING");
            worker.request("BLPOP", "q", "0");
            await().untilAsserted(() -> assertThat(operator.ask("CLIENT", "LIST", "FLAGS", "b").text())
                    .endsWith(" tot-net-in=43 tot-net-out=7 tot-cmds=1\n"));
            operator.cli("RPUSH", "q", "j");
            worker.reply();
            assertThat(worker.ask("CLIENT", "INFO").text()).endsWith(" tot-net-in=69 tot-net-out=25 tot-cmds=2\n");
        }
    }
}
