package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The browser of keys on three primaries. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class KeysTest {

    private static final Access ACCESS = Access.within(5000);
    private static final int MANY = 700;

    private EmbeddedCluster cluster;
    private Dashboard dashboard;
    private PageClient page;

    @BeforeAll
    void start() throws IOException, InterruptedException {
        cluster = EmbeddedCluster.start(3);
        EmbeddedNode first = cluster.node(0);
        dashboard = new Dashboard(new InetSocketAddress("127.0.0.1", 0),
                Map.of(first.id().hex(), Address.parse(first.address())), ACCESS, null);
        page = PageClient.of(dashboard);
        page.await("cluster", facts -> facts.get("ok").asBoolean() && facts.get("nodes").size() == 3);
    }

    @AfterAll
    void stop() {
        page.close();
        dashboard.close();
        cluster.close();
    }

    /** Runs a command on the node that owns its key. */
    private void write(Object... command) throws IOException {
        for (EmbeddedNode node : cluster.nodes()) {
            try (Connection connection = Connection.open(Address.parse(node.address()), ACCESS)) {
                connection.call(command);
                return;
            } catch (ErrorReply refused) {
                assertThat(refused.getMessage()).startsWith("MOVED");
            }
        }
        throw new AssertionError("no node owns the key of " + List.of(command));
    }

    private JsonNode view(String key, String after) throws IOException, InterruptedException {
        String name = Base64.getUrlEncoder().encodeToString(key.getBytes(StandardCharsets.ISO_8859_1));
        return page.read("key?name=" + name + "&after=" + URLEncoder.encode(after, StandardCharsets.UTF_8));
    }

    private static List<String> row(JsonNode value, int index) {
        List<String> row = new ArrayList<>();
        assertThat(value.path("problem").asText()).isEmpty();
        value.get("rows").get(index).forEach(cell -> row.add(cell.asText()));
        return row;
    }

    @Test
    void valuesOfEveryTypeAreReadable() throws IOException, InterruptedException {
        write("SET", "text", "two\nlines \u0001", "PX", 60_000);
        write("SET", "json", "{\"a\":[1.0]}");
        write("RPUSH", "list", "a", "b");
        write("SADD", "set", "a");
        write("ZADD", "zset", "2.5", "a");
        write("HSET", "hash", "field", "value");
        write("XADD", "stream", "1-1", "field", "value", "other", "x");
        write("JSON.SET", "document", "$", "{\"a\":\"é\"}");
        write("BF.ADD", "bloom", "a");
        write("CF.ADD", "cuckoo", "a");
        write("CMS.INITBYDIM", "counts", 5, 2);
        write("TOPK.RESERVE", "top", 3);
        write("TDIGEST.CREATE", "digest");
        write("ARSET", "array", 3, "a", "b");
        write("VADD", "vectors", "VALUES", 2, 1, 0, "a\tb", "SETATTR", "{\"a\":1}");
        write("PHSET", "paths", "/a/b", "FIELDS", 2, "f", "1", "g", "2");

        JsonNode text = view("text", "");
        assertThat(text.get("content").asText()).isEqualTo("two\nlines \\x01");
        assertThat(text.get("ttlMs").asLong()).isBetween(1L, 60_000L);
        assertThat(view("json", "").get("content").asText()).isEqualTo("{\n  \"a\": [\n    1.0\n  ]\n}");
        assertThat(view("document", "").get("content").asText()).isEqualTo("{\n  \"a\": \"é\"\n}");
        assertThat(row(view("list", ""), 1)).containsExactly("1", "b");
        assertThat(row(view("set", ""), 0)).containsExactly("a");
        assertThat(row(view("zset", ""), 0)).containsExactly("0", "2.5", "a");
        assertThat(row(view("hash", ""), 0)).containsExactly("field", "value");
        assertThat(row(view("stream", ""), 0)).containsExactly("1-1", "field: value\nother: x");
        assertThat(row(view("bloom", ""), 3)).containsExactly("Number of items inserted", "1");
        assertThat(row(view("cuckoo", ""), 3)).containsExactly("Number of items inserted", "1");
        assertThat(row(view("counts", ""), 0)).containsExactly("width", "5");
        assertThat(row(view("top", ""), 3)).containsExactly("decay", "0.9");
        assertThat(row(view("digest", ""), 0)).containsExactly("Compression", "100");
        assertThat(row(view("array", ""), 1)).containsExactly("4", "b");
        assertThat(row(view("vectors", ""), 0)).containsExactly("a\tb", "{\"a\":1}", "1.0, 0.0");
        assertThat(row(view("paths", ""), 0)).containsExactly("/a/b", "f: 1\ng: 2");
        assertThat(view("missing", "").get("problem").asText()).isEqualTo("the key has expired, or was deleted");
    }

    @Test
    void aLongValueIsShownInParts() throws IOException, InterruptedException {
        List<Object> command = new ArrayList<>(List.of("SADD", "long"));
        for (int i = 0; i < MANY; i++) {
            command.add("member " + i);
        }
        write(command.toArray());

        Set<String> members = new HashSet<>();
        String after = "";
        for (int parts = 0; parts == 0 || !after.isEmpty(); parts++) {
            assertThat(parts).isLessThan(MANY);
            JsonNode part = view("long", after);
            part.get("rows").forEach(row -> members.add(row.get(0).asText()));
            after = part.get("after").asText();
        }
        assertThat(members).hasSize(MANY);
    }

    @Test
    void longValuesOfGranarysTypesAreShownInParts() throws IOException, InterruptedException {
        for (int i = 0; i < 120; i++) {
            write("ARSET", "long array", 1000 * i, "e");
            write("VADD", "long vectors", "VALUES", 2, 1, i, "e" + i);
            write("PHSET", "long paths", "/p" + i, "FIELDS", 1, "f", "v");
        }
        for (String key : List.of("long array", "long vectors", "long paths")) {
            Set<String> rows = new HashSet<>();
            String after = "";
            for (int parts = 0; parts == 0 || !after.isEmpty(); parts++) {
                assertThat(parts).isLessThan(MANY);
                JsonNode part = view(key, after);
                assertThat(part.path("problem").asText()).isEmpty();
                part.get("rows").forEach(row -> rows.add(row.get(0).asText()));
                after = part.get("after").asText();
            }
            assertThat(rows).as(key).hasSize(120);
        }
    }

    @Test
    void aSearchIndexIsShownWithTheDocumentsOfAllNodes() throws IOException, InterruptedException {
        write("FT.CREATE", "people", "PREFIX", 1, "person:", "SCHEMA", "name", "TEXT", "age", "NUMERIC");
        for (int i = 0; i < 20; i++) {
            write("HSET", "person:" + i, "name", "Ada", "age", i);
        }
        await().untilAsserted(() -> {
            JsonNode index = page.read("indexes").get(0);
            assertThat(index.get("documents").asLong()).isEqualTo(20);
            assertThat(index.get("keys").asText()).isEqualTo("HASH person:");
            assertThat(index.get("fields").asText()).isEqualTo("name TEXT, age NUMERIC");
        });
    }

    @Test
    void largeStringsAndElementsAreCutAndHugeOnesAreNotAskedFor() throws IOException, InterruptedException {
        write("SETRANGE", "large", 1_000_000, "end");
        write("RPUSH", "heavy", "x".repeat(9_000_000));

        assertThat(view("large", "").get("cut").asInt()).isEqualTo(64 * 1024);
        assertThat(view("large", "").get("length").asInt()).isEqualTo(1_000_003);
        assertThat(row(view("heavy", ""), 0).getLast()).hasSize(10_000).endsWith("x…");

        write("RPUSH", "huge", new byte[70_000_000]);
        JsonNode huge = view("huge", "");
        write("DEL", "huge");
        assertThat(huge.get("notice").asText()).startsWith("There is no preview");
        assertThat(huge.get("length").asInt()).isOne();
    }

    @Test
    void aPatternFindsTheKeysOfAllNodes() throws IOException, InterruptedException {
        for (int i = 0; i < MANY; i++) {
            write("SET", "found:" + i, "x");
        }
        write("RPUSH", "found:list", "x");

        Set<String> names = new HashSet<>();
        String after = "";
        for (int parts = 0; parts == 0 || !after.isEmpty(); parts++) {
            assertThat(parts).isLessThan(MANY);
            JsonNode part = page.read("keys?match=found:*&type=string&after=" + after);
            part.get("keys").forEach(key -> names.add(key.get("text").asText()));
            after = part.get("after").asText();
        }
        assertThat(names).hasSize(MANY).doesNotContain("found:list");
    }

    @Test
    void theLargestKeysAndTheMemoryOfTypesAreMeasured() throws IOException, InterruptedException {
        write("SETRANGE", "largest", 20_000_000, "end");
        page.order("sizes-start", Map.of());

        JsonNode sizes = page.await("sizes", now -> !now.get("running").asBoolean());

        assertThat(sizes.get("largest").get(0).get("text").asText()).isEqualTo("largest");
        assertThat(sizes.get("types").get(0).get("type").asText()).isEqualTo("string");
        assertThat(sizes.get("types").get(0).get("bytes").asLong()).isGreaterThan(20_000_000);
    }
}
