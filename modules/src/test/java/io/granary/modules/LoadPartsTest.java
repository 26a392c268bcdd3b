package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.tree.ByteTree;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A JSON document that arrives as a list of parts. The leaves of its tree end within characters of all lengths. */
@Tag("system")
class LoadPartsTest {

    private static final String TEXT = "[\"" + "plain textä€😀".repeat(2500) + "\"]";
    private static final int PART_BYTES = 100;
    private static final int FIRST_LEAF_BYTES = 2043;

    private final InProcess server = WithModules.server(false, 0);
    private byte[] value;

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @BeforeEach
    void readTheBytesOfADocument() {
        server.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
        server.ask(List.of(bytes("JSON.SET"), bytes("original"), bytes("$"), bytes(TEXT)));
        SlotStore store = server.keyspace().store(0, 0);
        ByteTree tree = store.newTrees().bytes();
        tree.open(store, store.head(store.find(bytes("original"))));
        try (NativeBytes all = new NativeBytes()) {
            tree.read(0, all.resize(tree.size()), 0, tree.size());
            value = all.toArray();
        }
    }

    @AfterEach
    void close() {
        server.close();
    }

    private Frame load(byte[] parts) {
        server.ask("DEL key");
        for (int at = 0; at < parts.length; at += PART_BYTES) {
            server.ask(List.of(bytes("RPUSH"), bytes("key"), Arrays.copyOfRange(parts, at, Math.min(parts.length, at + PART_BYTES))));
        }
        server.ask("PEXPIREAT key 5000");
        return server.ask("LOADPARTS key ReJSON-RL");
    }

    @Test
    void theListBecomesTheDocumentAndKeepsItsExpiry() {
        assertThat(load(value).text()).isEqualTo("OK");
        assertThat(server.ask("JSON.GET key").text()).isEqualTo(server.ask("JSON.GET original").text());
        assertThat(server.ask("PEXPIRETIME key").text()).isEqualTo("5000");
    }

    @Test
    void aDocumentWithoutItsEndIsRemovedHereAndInTheLog() {
        server.record();
        assertThat(load(Arrays.copyOf(value, value.length - 1)).text()).contains("incomplete");
        assertThat(server.ask("EXISTS key").text()).isEqualTo("0");
        assertThat(server.effects().getLast()).containsExactly("DEL", "key");
    }

    @Test
    void aWrongByteInAStringIsFoundOnBothSidesOfTheEndOfALeaf() {
        for (int at = FIRST_LEAF_BYTES - 20; at < FIRST_LEAF_BYTES + 20; at++) {
            byte[] damaged = value.clone();
            damaged[at] ^= (byte) 0x80;
            assertThat(load(damaged).text()).as("byte %d", at).contains("damaged");
        }
    }
}
