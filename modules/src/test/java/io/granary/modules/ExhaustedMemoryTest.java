package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.memory.Heap;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas get what was possible before memory ran out, and nothing else. During a snapshot, every change needs memory. */
@Tag("seeded")
@Tag("system")
class ExhaustedMemoryTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final int ELEMENTS = 2_000;
    private static final int PAGE_BYTES = 1 << 12;
    private static final int PAGES = 8;

    /** The sizes of small cells, and how many of each are free. */
    private static final int LARGEST_CELL = 128;
    private static final int CELLS = 4;

    /** The number of pages that a command gets after it was refused with these. */
    private static int more(int pages) {
        return Tier.size(2 * pages + 1, pages + 1);
    }

    private static String all(String before) {
        return IntStream.range(0, ELEMENTS).mapToObj(i -> before + "e" + i).collect(Collectors.joining(" "));
    }

    private static List<String> expiries(InProcess server, String command, String word) {
        return server.ask(command + " k " + word + " " + ELEMENTS + " " + all("")).items().stream().map(Frame::text).toList();
    }

    @ParameterizedTest
    @CsvSource(quoteCharacter = '"', value = {
        "HSET k, 1, HPEXPIREAT k 1800000000000 FIELDS, HPEXPIRETIME, FIELDS",
        "HSET k, 1, HPERSIST k FIELDS, HPEXPIRETIME, FIELDS",
        "SADD k, 0, SPEXPIREAT k 1800000000000 MEMBERS, SPEXPIRETIME, MEMBERS",
        "SADD k, 0, SPERSIST k MEMBERS, SPEXPIRETIME, MEMBERS",
        "SADD k, 0, SADDEX k PXAT 1800000000000 MEMBERS, SPEXPIRETIME, MEMBERS",
        "ZADD k, -1, ZPEXPIREAT k 1800000000000 MEMBERS, ZPEXPIRETIME, MEMBERS",
        "ZADD k, -1, ZPERSIST k MEMBERS, ZPEXPIRETIME, MEMBERS",
        "ZADD k, -1, ZADDEX k PXAT 1800000000000 MEMBERS, ZPEXPIRETIME, MEMBERS"})
    void replicasHaveTheExpiriesOfThePrimary(String fill, int value, String command, String read, String word) {
        try (InProcess primary = WithModules.server(false, NOW_MS); InProcess replica = WithModules.server(false, NOW_MS)) {
            String elements = value < 0 ? all("1 ") : value == 0 ? all("")
                    : IntStream.range(0, ELEMENTS).mapToObj(i -> "e" + i + " 1").collect(Collectors.joining(" "));
            for (InProcess server : List.of(primary, replica)) {
                server.ask(fill + " " + elements);
                if (command.contains("PERSIST")) {
                    server.ask(read.charAt(0) + "PEXPIREAT k 1900000000000 " + word + " " + ELEMENTS + " " + all(""));
                }
            }
            List<String> before = expiries(primary, read, word);
            primary.record();
            String some = command.startsWith("ZADDEX") ? all("1 ") : all("");
            // the first change copies the nodes of the tree
            String refusal = askWithLittleMemory(
                    primary, read.charAt(0) + "PEXPIREAT k 2000000000000 " + word + " 1 e" + (ELEMENTS - 1), PAGES,
                    command + " " + ELEMENTS + " " + some);
            assertThat(refusal).startsWith("OOM");

            repeatOn(replica, primary);
            List<String> after = expiries(primary, read, word);
            assertThat(after).isNotEqualTo(before).contains(before.getFirst());
            assertThat(expiries(replica, read, word)).isEqualTo(after);
        }
    }

    /**
     * Runs a change during a snapshot, and then another one for which only some pages are free. Returns the last reply if it is an error.
     */
    private static String askWithLittleMemory(InProcess server, String before, int pages, String command) {
        SnapshotWalk snapshot = server.keyspace().snapshot(SlotSet.ALL, (_, _, _, _) -> { });
        snapshot.begin(() -> { });
        server.ask(before);
        Heap heap = server.keyspace().store(0, 0).heap();
        List<Long> room = IntStream.range(0, pages).mapToObj(_ -> heap.allocate(PAGE_BYTES)).toList();
        List<Long> ballast = Ballast.takeAll(heap);
        room.forEach(heap::free);
        Frame reply = server.ask(command);
        ballast.forEach(heap::free);
        snapshot.abort();
        return reply.isError() ? reply.text() : "";
    }

    private static void repeatOn(InProcess replica, InProcess primary) {
        primary.effects().forEach(request -> replica.ask(String.join(" ", request)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PHDEL k /a", "PHDEL k /a %s", "PHPATHDEL k /a", "PHPATHDEL k / WITHSUBPATHS"})
    void replicasHaveTheFieldsOfThePrimary(String deletion) {
        try (InProcess primary = WithModules.server(false, NOW_MS); InProcess replica = WithModules.server(false, NOW_MS)) {
            for (InProcess server : List.of(primary, replica)) {
                server.ask("PHSET k /a FIELDS " + ELEMENTS + " " + all("").replace(" ", " 1 ") + " 1");
            }
            primary.record();
            String reply = "OOM";
            for (int pages = 0; reply.startsWith("OOM"); pages = more(pages)) {
                reply = askWithLittleMemory(primary, "PHSET k /b FIELDS 1 name value" + pages, pages, deletion.formatted(all("")));
                repeatOn(replica, primary);
                assertThat(primary.ask("PHGETALL k /a").items()).as("%d pages", pages).isEqualTo(replica.ask("PHGETALL k /a").items());
            }
            assertThat(primary.ask("PHGETALL k /a").items()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"HSET, %s 1, HDEL, HKEYS k", "SADD, %s, SREM, SMEMBERS k", "ZADD, 1 %s, ZREM, ZRANGE k 0 -1"})
    void replicasLackWhatThePrimaryHasRemoved(String addition, String form, String removal, String question) {
        try (InProcess primary = WithModules.server(false, NOW_MS); InProcess replica = WithModules.server(false, NOW_MS)) {
            for (InProcess server : List.of(primary, replica)) {
                server.ask(addition + " k " + Stream.of(all("").split(" ")).map(form::formatted).collect(Collectors.joining(" ")));
            }
            primary.record();
            String reply = "OOM";
            for (int pages = 0; reply.startsWith("OOM"); pages = more(pages)) {
                reply = askWithLittleMemory(
                        primary, addition + " k " + form.formatted("n" + pages), pages, removal + " k " + all(""));
                repeatOn(replica, primary);
                assertThat(sorted(primary.ask(question))).as("%d pages", pages).isEqualTo(sorted(replica.ask(question)));
            }
            assertThat(primary.ask(question).items()).hasSizeLessThan(ELEMENTS);
        }
    }

    /** Memory runs out while a bitmap becomes larger. Strings get all their memory before they change. */
    @Test
    void replicasHaveTheBitsOfThePrimary() {
        try (InProcess primary = WithModules.server(false, NOW_MS); InProcess replica = WithModules.server(false, NOW_MS)) {
            primary.configure("bitmap-default-roaring", "yes");
            replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
            primary.record();
            primary.ask("SETBIT k 3 1");
            String reply = "OOM";
            for (int pages = 0; reply.startsWith("OOM"); pages = more(pages)) {
                int value = pages + 1;
                String fields = IntStream.range(0, ELEMENTS).mapToObj(i -> "SET u16 " + i * 65530 + " " + value)
                        .collect(Collectors.joining(" "));
                reply = askWithLittleMemory(primary, "SETBIT k 7 1", pages, "BITFIELD k " + fields);
                repeatOn(replica, primary);
                for (String question : List.of("BITRANGEINTARRAY k 0 -1", "BITCOUNT k 0 -1", "BITCOUNT k", "BITPOS k 0 -1")) {
                    assertThat(primary.ask(question)).as("%s with %d pages", question, pages).isEqualTo(replica.ask(question));
                }
            }
            assertThat(primary.ask("TYPE k").text() + replica.ask("TYPE k").text()).isEqualTo("bitmapbitmap");
        }
    }

    private static InProcess compressing() {
        InProcess primary = WithModules.server(false, NOW_MS);
        primary.configure("bitmap-default-roaring", "yes");
        primary.record();
        return primary;
    }

    /** Repeats the changes on the replica. The key then has this type, and the same bits on both servers. */
    private static void assertSameBits(InProcess primary, InProcess replica, String type, String when) {
        replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
        repeatOn(replica, primary);
        for (String question : List.of("TYPE k", "BITRANGEINTARRAY k 0 -1")) {
            assertThat(primary.ask(question)).as(when).isEqualTo(replica.ask(question));
        }
        assertThat(primary.ask("TYPE k").text()).as(when).isEqualTo(type);
    }

    @ParameterizedTest
    @CsvSource({"DEL k, none", "SET k abc, string"})
    void aKeyBecomesABitmapWithAllFieldsOrStaysAsItIs(String before, String type) {
        try (InProcess primary = compressing(); InProcess replica = WithModules.server(false, NOW_MS)) {
            primary.ask(before);
            String fields = IntStream.range(0, ELEMENTS).mapToObj(i -> "SET u16 " + i * 65530 + " 1").collect(Collectors.joining(" "));
            String reply = "OOM";
            for (int pages = 0; reply.startsWith("OOM"); pages = more(pages)) {
                reply = askWithLittleMemory(primary, "SET other x", pages, "BITFIELD k " + fields);
                assertSameBits(primary, replica, reply.isEmpty() ? "bitmap" : type, pages + " pages");
            }
        }
    }

    /** In some cases, there is memory for the key, but not for the container with its bit. */
    @ParameterizedTest
    @CsvSource({"DEL k, none", "SET k abc, string"})
    void aKeyBecomesABitmapWithTheBitOrStaysAsItIs(String before, String type) {
        for (int lacking = Long.BYTES; lacking <= LARGEST_CELL; lacking += Long.BYTES) {
            try (InProcess primary = compressing(); InProcess replica = WithModules.server(false, NOW_MS)) {
                primary.ask("SET other x");
                primary.ask(before);
                boolean done = setsBitWithout(lacking, primary);
                assertSameBits(primary, replica, done ? "bitmap" : type, "without cells of " + lacking + " bytes");
            }
        }
    }

    /** Sets a bit while a few cells of each small size are free, except for one size. Returns whether this was possible. */
    private static boolean setsBitWithout(int lacking, InProcess server) {
        Heap heap = server.keyspace().store(0, 0).heap();
        List<Long> room = new ArrayList<>();
        for (int bytes = Long.BYTES; bytes <= LARGEST_CELL; bytes += Long.BYTES) {
            for (int i = 0; i < CELLS && bytes != lacking; i++) {
                room.add(heap.allocate(bytes));
            }
        }
        List<Long> ballast = Ballast.takeAll(heap);
        room.forEach(heap::free);
        boolean done = !server.ask("SETBIT k 70000 1").isError();
        ballast.forEach(heap::free);
        return done;
    }

    /** Memory runs out at different steps: before a member is added, between its score and its expiry, or when it leaves its old set. */
    @ParameterizedTest
    @ValueSource(strings = {
        "ZADDEX k PXAT 1800000000000 MEMBERS %d %s", "ZMOVE expiring k BYSCORE 0 9", "SADDEX set PXAT 1800000000000 MEMBERS %d %s"})
    void replicasHaveTheMembersOfThePrimary(String command) {
        try (InProcess primary = WithModules.server(false, NOW_MS); InProcess replica = WithModules.server(false, NOW_MS)) {
            for (InProcess server : List.of(primary, replica)) {
                server.prepare("ZADD k " + all("1 "));
                server.prepare("SADD set " + all(""));
                server.ask("ZADDEX expiring PXAT 1900000000000 MEMBERS " + ELEMENTS + " " + all("2 ").replace("e", "n"));
            }
            primary.record();
            for (int pages = PAGES; pages < 3 * PAGES; pages += Tier.size(6, 1)) {
                String added = all(command.startsWith("S") ? "" : "3 ").replace("e", "m" + pages);
                assertThat(askWithLittleMemory(primary, "SET other x", pages, command.formatted(ELEMENTS, added))).startsWith("OOM");
                repeatOn(replica, primary);
                for (String key : List.of("k", "expiring")) {
                    assertThat(members(primary, key)).as("%s with %d pages", key, pages).isEqualTo(members(replica, key));
                }
                assertThat(membersOfSet(primary)).as("set with %d pages", pages).isEqualTo(membersOfSet(replica));
            }
        }
    }

    private static List<String> sorted(Frame reply) {
        return reply.items().stream().map(Frame::text).sorted().toList();
    }

    private static List<String> membersOfSet(InProcess server) {
        List<String> members = sorted(server.ask("SMEMBERS set"));
        return Stream.concat(members.stream(), server.ask("SPEXPIRETIME set MEMBERS " + members.size() + " " + String.join(" ", members))
                .items().stream().map(Frame::text)).toList();
    }

    private static List<String> members(InProcess server, String key) {
        List<String> members = server.ask("ZRANGE " + key + " 0 -1 WITHSCORES").items().stream().map(Frame::text).toList();
        String names = IntStream.range(0, members.size() / 2).mapToObj(i -> members.get(2 * i)).collect(Collectors.joining(" "));
        return Stream.concat(members.stream(), server.ask("ZPEXPIRETIME " + key + " MEMBERS " + members.size() / 2 + " " + names)
                .items().stream().map(Frame::text)).toList();
    }

    @Test
    void replicasHaveTheDocumentsOfThePrimary() {
        try (InProcess primary = WithModules.server(false, NOW_MS); InProcess replica = WithModules.server(false, NOW_MS)) {
            replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
            String document = "{\"a\":[1,2],\"b\":\"" + "x".repeat(6 * PAGE_BYTES) + "\"}";
            primary.record();
            for (String key : List.of("j", "k", "l")) {
                primary.ask("JSON.SET " + key + " $ " + document);
            }
            Set<String> outcomes = new HashSet<>();
            String reply = "OOM";
            for (int pages = 0; reply.startsWith("OOM"); pages++) {
                String value = " [\"" + "y".repeat(PAGE_BYTES) + pages + "\"]";
                reply = askWithLittleMemory(primary, "SET other x", pages,
                        "JSON.MSET j $.a" + value + " k $.a" + value + " l $..a" + value);
                repeatOn(replica, primary);
                List<Frame> documents = primary.ask("JSON.MGET j k l $.a").items();
                assertThat(replica.ask("JSON.MGET j k l $.a").items()).as("%d pages", pages).isEqualTo(documents);
                outcomes.add(documents.stream().map(each -> each.text().equals(documents.getFirst().text()) ? "=" : "-").toList() + reply);
            }
            assertThat(outcomes).as("some were refused after a part").hasSizeGreaterThan(2);
        }
    }

    /** There is memory for the new name, but not for the limit that belongs to it. */
    @ParameterizedTest
    @CsvSource({"RENAME k o, 0", "COPY k o, 0", "MOVE k 1, 1", "MOVE k 1 REPLACE, 1"})
    void aKeyWithALimitKeepsItsNameAndItsValue(String command, int database) {
        try (InProcess server = WithModules.server(false, NOW_MS)) {
            server.ask("SELECT " + database);
            server.ask("SET other x");
            server.ask("SELECT 0");
            server.ask("SET other x");
            server.ask("RPUSH k " + (command.startsWith("COPY") ? "a" : all("")));
            List<Frame> elements = server.ask("LRANGE k 0 -1").items();
            server.ask("LIMIT k MAXLEN 3000");
            server.record();
            Heap heap = server.keyspace().store(0, 0).heap();
            List<Long> room = List.of(heap.allocate(1 << 4), heap.allocate(3 << 3));
            List<Long> ballast = Ballast.takeAll(heap);
            room.forEach(heap::free);
            assertThat(server.ask(command).text()).startsWith("OOM");
            ballast.forEach(heap::free);

            assertThat(server.effects()).isEmpty();
            assertThat(server.ask("LRANGE k 0 -1").items()).isEqualTo(elements);
            assertThat(server.ask("GETLIMIT k").items()).extracting(Frame::text).containsExactly("MAXLEN", "3000");
            server.ask("SELECT " + database);
            assertThat(server.ask("EXISTS " + (database == 0 ? "o" : "k")).text()).isEqualTo("0");
        }
    }
}
