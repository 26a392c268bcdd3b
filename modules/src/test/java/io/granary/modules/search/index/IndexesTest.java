package io.granary.modules.search.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.Eviction;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.MemoryGroups;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class IndexesTest {

    private static final int KEYS = 50;
    private static final int CHANGES = 400;

    private static final long NOW_MS = 1_000_000;

    private final InProcess server = WithModules.server(false, NOW_MS);

    @AfterEach
    void close() {
        server.close();
    }

    private Indexes indexes() {
        return indexes(NOW_MS);
    }

    private Indexes indexes(long nowMs) {
        Indexes indexes = Indexes.of(server.keyspace(), server.keyspace().store(0, 0), nowMs);
        assertThat(indexes).isNotNull();
        return indexes;
    }

    private Index index() {
        Index index = indexes().find("i");
        assertThat(index).isNotNull();
        return index;
    }

    private void change(int change) {
        for (int key = 0; key < KEYS; key++) {
            server.ask("HSET d:" + key + " t v" + change + " text \"some words " + change + "\"");
        }
        while (indexes().catchUp()) {
            // until the index has all changes
        }
    }

    private Frame ask(String query) {
        return server.ask("FT.SEARCH i " + query + " NOCONTENT LIMIT 0 1000");
    }

    @Test
    void whatIsLeftOfFormerDocumentsIsFreedInSteps() {
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG text TEXT");
        for (int i = 0; i < CHANGES; i++) {
            change(i);
        }
        assertThat(indexes().tidy()).isTrue();
        // a search and changes come between the steps
        assertThat(ask("@t:{v" + (CHANGES - 1) + "}").items()).hasSize(KEYS + 1);
        server.ask("HSET d:0 t last");
        server.ask("DEL d:1");
        server.ask("HSET d:new t last");
        while (indexes().catchUp() || indexes().tidy()) {
            // until there is nothing left to do
        }
        assertThat(index().bytes()).as("bytes for %d keys after %d changes of each", KEYS, CHANGES).isLessThan(200_000);
        assertThat(index().size()).isEqualTo(KEYS);
        assertThat(ask("@t:{last} SORTBY t").items()).extracting(Frame::text).containsExactly("2", "d:0", "d:new");
        assertThat(ask("@t:{v" + (CHANGES - 1) + "}").items()).hasSize(KEYS - 2 + 1);
        assertThat(ask("words").items()).hasSize(KEYS - 1 + 1);
        assertThat(indexes().tidy()).isFalse();
    }

    @Test
    void aWriteAsksFewOfManyIndexesAndReachesAllThatCoverItsKey() {
        for (int tenant = 0; tenant < 100; tenant++) {
            server.ask("FT.CREATE tenant" + tenant + " PREFIX 2 tenant:" + tenant + ": old:" + tenant + ": SCHEMA t TAG n NUMERIC");
        }
        server.ask("FT.SEARCH tenant17 *");
        server.ask("HSET tenant:17:a t x n 1");
        server.ask("FT.CREATE i SCHEMA t TAG n NUMERIC");
        server.ask("FT.DROPINDEX tenant18");
        assertThat(ask("\"@n:[1 1]\"").items()).extracting(Frame::text).containsExactly("1", "tenant:17:a");
        server.ask("HSET old:17:b t x n 1");
        server.ask("HSET tenant:18:c t x n 1");
        server.ask("HSET tenant:17:a n 2");
        assertThat(server.ask("FT.SEARCH tenant17 \"@n:[1 2]\" NOCONTENT SORTBY n").items()).extracting(Frame::text)
                .containsExactly("2", "old:17:b", "tenant:17:a");
        assertThat(ask("\"@n:[1 1]\"").items()).extracting(Frame::text).containsExactlyInAnyOrder("2", "old:17:b", "tenant:18:c");

        Map<String, Index> byName = indexes().all().stream().collect(Collectors.toMap(index -> index.definition().name(), index -> index));
        assertThat(new IndexesByPrefix(byName).candidates("tenant:17:a")).extracting(index -> index.definition().name())
                .contains("i", "tenant17").hasSizeLessThan(8);
    }

    /** There is no idle time, and no search. */
    @Test
    void anIndexStaysSmallWhileClientsWriteWithoutABreak() {
        int keys = 12_000;
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG text TEXT");
        long first = 0;
        long most = 0;
        for (int i = 0; i < 6 * keys; i++) {
            if (i == keys) {
                assertThat(ask("*").items()).hasSize(1001);
                first = index().bytes();
            }
            server.ask("HSET d:" + i % keys + " t v" + i / keys + " text \"some words " + i / keys + "\"");
            most = Math.max(most, index().bytes());
        }
        assertThat(most).as("bytes for the same keys").isLessThan(first * 3 / 2);
        assertThat(server.ask("FT.SEARCH i @t:{v5} LIMIT 0 0").items()).extracting(Frame::text).containsExactly(Integer.toString(keys));
        assertThat(server.ask("FT.SEARCH i @t:{v4} LIMIT 0 0").items()).extracting(Frame::text).containsExactly("0");
        // the order is that of the latest writes
        assertThat(server.ask("FT.SEARCH i * NOCONTENT SORTBY t LIMIT " + (keys - 2) + " 2").items()).extracting(Frame::text)
                .containsExactly(Integer.toString(keys), "d:" + (keys - 2), "d:" + (keys - 1));
    }

    /** As with maxmemory and allkeys-lru: each new key takes the memory of an old one. */
    @Test
    void evictedKeysLeaveTheirMemoryToOthers() {
        int keys = 10_000;
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG text TEXT n NUMERIC");
        write(0, keys);
        assertThat(ask("*").items()).hasSize(1001);
        long limit = server.keyspace().usedMemory();
        Eviction eviction = new Eviction(
                server.keyspace(), MemoryGroups.ANY, new Eviction.Settings(EvictionPolicy.ALLKEYS_LRU, 5, 1, 0), () -> true, () -> false);
        Random random = new Random(1);
        long least = keys;
        for (int i = keys; i < 4 * keys; i += 100) {
            server.advance(1000);
            write(i, i + 100);
            assertThat(eviction.makeRoom(() -> server.keyspace().usedMemory() - limit, NOW_MS + (i - keys) * 10L, random,
                    () -> false, (_, _) -> { })).isTrue();
            least = Math.min(least, server.keyspace().size(0));
            while (indexes(NOW_MS + (i - keys) * 10L).catchUp()) {
                // a node does this in idle time
            }
        }
        assertThat(least).as("keys that fit into the memory of %d", keys).isGreaterThan(keys * 85L / 100);
        assertThat(server.ask("FT.SEARCH i words LIMIT 0 0").items().getFirst().text())
                .isEqualTo(Long.toString(server.keyspace().size(0) - 1));
    }

    private void write(int from, int to) {
        for (int i = from; i < to; i++) {
            StringBuilder text = new StringBuilder("words");
            for (int word = 1; word < 10; word++) {
                text.append(" w").append(1000 + i * 31 % (word * 97));
            }
            server.ask("HSET d:" + (1_000_000 + i) + " t t" + i % 100 + " text \"" + text + "\" n " + i);
        }
    }

    @Test
    void anIndexThatHasLostMostOfItsDocumentsIsReplacedByASmallOne() {
        int keys = 10_000;
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG text TEXT n NUMERIC");
        write(0, keys);
        assertThat(ask("*").items()).hasSize(1001);
        long before = index().bytes();
        for (int i = 100; i < keys; i++) {
            server.ask("DEL d:" + (1_000_000 + i));
        }
        while (indexes().catchUp()) {
            // until the index has all changes
        }
        int steps = 0;
        while (indexes().tidy()) {
            // changes come between the steps
            server.ask("HSET d:new t last n " + steps++);
            indexes().catchUp();
        }
        assertThat(index().bytes()).isLessThan(before / 8);
        assertThat(index().end()).as("documents of the new index").isLessThan(1000);
        assertThat(found("words")).hasSize(100);
        assertThat(found("@t:{last}")).containsExactly("d:new");
        assertThat(found("@n:[" + (steps - 1) + " " + (steps - 1) + "]")).contains("d:new");
    }

    private List<String> found(String query) {
        return ask('"' + query + '"').items().stream().skip(1).map(Frame::text).toList();
    }

    @Test
    void aKeyKeepsItsDocumentWhenOnlyNumbersChange() {
        server.ask("FT.CREATE i SCORE_FIELD s SCHEMA t TAG n NUMERIC INDEXMISSING text TEXT");
        server.ask("HSET a t x n 1 text lake");
        server.ask("HSET b t x n 2 text lake");
        assertThat(found("@n:[1 1]")).containsExactly("a");
        int end = index().end();
        server.ask("HSET a n 5 s 0.5 other 7");
        assertThat(found("@n:[1 1]")).isEmpty();
        assertThat(found("@n:[5 5] lake")).containsExactly("a");
        assertThat(found("lake")).containsExactly("b", "a");
        assertThat(index().end()).isEqualTo(end);

        server.ask("HPEXPIREAT a " + (NOW_MS + 10) + " FIELDS 1 n");
        assertThat(found("ismissing(@n)")).isEmpty();
        assertThat(index().end()).isEqualTo(end);
        server.advance(11);
        assertThat(found("ismissing(@n)")).containsExactly("a");
        server.ask("HSET a t y n 2");
        assertThat(found("@n:[2 2] @t:{x}")).containsExactly("b");
        server.ask("HSET a n none");
        assertThat(found("*")).containsExactly("b");
    }

    /** The indexes take changed numbers in groups. A search comes at any time, and another change may come before. */
    @Test
    void manyChangedNumbersReachTheIndex() {
        server.ask("FT.CREATE i SCHEMA t TAG n NUMERIC");
        for (int key = 0; key < 40; key++) {
            server.ask("HSET " + name(key) + " t x n 0");
        }
        assertThat(found("@n:[0 0]")).hasSize(40);
        for (int changed = 1; changed <= 40; changed++) {
            for (int key = 0; key < changed; key++) {
                server.ask("HSET " + name(key) + " n " + changed);
                if (key % 7 == 3) {
                    server.ask("HSET " + name(key - 1) + " t y" + changed);
                    server.ask("HINCRBY " + name(key - 2) + " n 0");
                }
            }
            assertThat(found("@n:[" + changed + " " + changed + "]")).hasSize(changed);
            assertThat(found("@n:[0 0]")).hasSize(40 - changed);
        }
    }

    /** One of the keys has an empty name. */
    private static String name(int key) {
        return key == 0 ? "\"\"" : "k" + key;
    }

    /** The node may delete an expired field much later, so the index must not wait for that. */
    @Test
    void aKeyComesBackWhenTheFieldThatKeptItOutHasExpired() {
        server.ask("FT.CREATE i SCHEMA t TAG n NUMERIC");
        server.ask("FT.CREATE f FILTER !exists(@n) SCHEMA t TAG n TAG");
        server.ask("HSET a t x n none");
        server.ask("HPEXPIREAT a " + (NOW_MS + 10) + " FIELDS 1 n");
        assertThat(found("@t:{x}")).isEmpty();
        assertThat(server.ask("FT.SEARCH f * NOCONTENT").items()).hasSize(1);

        server.advance(11);

        assertThat(found("@t:{x}")).containsExactly("a");
        assertThat(server.ask("FT.SEARCH f * NOCONTENT").items()).hasSize(2);
    }

    @Test
    void otherChangesBesideThoseOfNumbersCount() {
        server.ask("FT.CREATE i SCORE_FIELD s SCHEMA t TAG n NUMERIC m NUMERIC");
        server.ask("HSET a t x n 1");
        assertThat(found("@t:{x}")).containsExactly("a");
        server.ask("HSET a t y");
        server.ask("HSET a n 2");
        assertThat(found("@n:[2 2] @t:{y}")).containsExactly("a");
        server.ask("HSET a n 3");
        server.ask("HSET a t z");
        assertThat(found("@n:[3 3] @t:{z}")).containsExactly("a");
        server.ask("HINCRBY a n 4");
        server.ask("HSET a m 9");
        assertThat(found("@n:[7 7] @m:[9 9]")).containsExactly("a");
        server.ask("DEL a");
        server.ask("HSET other:b n 1");
        server.ask("HSET a n 5");
        assertThat(found("@t:{z}")).isEmpty();
        assertThat(found("@n:[5 5]")).containsExactly("a");
    }

    @Test
    void anIndexThatWasChangedMeanwhileHasAllFields() {
        server.ask("FT.CREATE i SCHEMA n NUMERIC");
        server.ask("HSET a n 1 t x");
        assertThat(found("@n:[1 1]")).containsExactly("a");
        server.ask("HSET a n 2");
        server.ask("FT.ALTER i SCHEMA ADD t TAG");
        server.ask("HSET a t y");
        server.ask("HSET a n 3");
        assertThat(found("@n:[3 3] @t:{y}")).containsExactly("a");
        server.ask("HSET a n 4");
        server.ask("FLUSHALL");
        server.ask("FT.CREATE i SCHEMA n NUMERIC t TAG");
        server.ask("HSET a n 4");
        assertThat(found("@n:[4 4]")).containsExactly("a");
        assertThat(found("@t:{y}")).isEmpty();
    }

    /** A text with words from one on, each of which comes once. */
    private static String words(int first, int count) {
        return IntStream.range(first, first + count).mapToObj(i -> "word" + i).collect(Collectors.joining(" "));
    }

    @Test
    void aDocumentWithManyWordsIsAddedInShortSteps() {
        int count = 40_000;
        server.ask("FT.CREATE i SCHEMA text TEXT other TEXT n NUMERIC");
        assertThat(found("*")).isEmpty();
        server.ask("HSET long text \"" + words(0, count) + "\" other \"word5 last\" n 1");
        server.ask("HSET short text \"word7 word8\"");
        int steps = 1;
        while (indexes().catchUp()) {
            steps++;
        }
        assertThat(steps).as("steps, each of which has some words").isBetween(2 * count / 512, 3 * count / 512);
        assertThat(found("word7")).containsExactlyInAnyOrder("short", "long");
        assertThat(found("word" + (count - 1))).containsExactly("long");
        assertThat(found("\\\"word8 word9\\\"")).containsExactly("long");
        assertThat(found("@other:word5 @text:word6")).containsExactly("long");
    }

    @Test
    @Tag("seeded")
    void aLongTextMayChangeWhileItIsAdded() {
        int count = 20_000;
        server.ask("FT.CREATE i SCHEMA text TEXT");
        assertThat(found("*")).isEmpty();
        for (int steps = 0; steps < 120; steps += Tier.size(23, 7)) {
            server.ask("HSET long text \"old " + words(steps, count) + "\"");
            for (int i = 0; i < steps; i++) {
                indexes().catchUp();
            }
            server.ask("HSET long text \"new " + words(steps + 1, count) + "\"");
            server.ask("HSET other" + steps + " text word" + (steps + 1));
            assertThat(found("old")).as("after %d steps", steps).isEmpty();
            assertThat(found("new")).containsExactly("long");
            assertThat(found("word" + (steps + 1))).contains("long", "other" + steps);
            assertThat(found("word" + steps)).doesNotContain("long");
        }
    }

    @Test
    void aChangedArrayOfNumbersIsReadInFull() {
        server.ask("FT.CREATE i ON JSON SCHEMA $.n[*] AS n NUMERIC");
        server.ask("JSON.SET a $ {\"n\":[1,2]}");
        assertThat(found("@n:[2 2]")).containsExactly("a");
        server.ask("JSON.SET a $.n[1] 3");
        assertThat(found("@n:[2 2]")).isEmpty();
        assertThat(found("@n:[3 3]")).containsExactly("a");
        server.ask("JSON.SET a $.n [4]");
        assertThat(found("@n:[1 3]")).isEmpty();
        server.ask("JSON.SET a $.n[0] 5");
        assertThat(found("@n:[5 5]")).containsExactly("a");
        assertThat(found("@n:[4 4]")).isEmpty();
    }

    @Test
    void writersApplyChangesBeyondTheLimitOfNotes() {
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG");
        assertThat(ask("*").items()).hasSize(1);
        for (int i = 0; i < 15_000; i++) {
            server.ask("HSET d:" + i + " t x");
        }
        assertThat(index().size()).as("documents before a search").isBetween(4_000, 6_000);
        assertThat(ask("* SORTBY t").items().getFirst().text()).isEqualTo("15000");
    }

    @Test
    void aKeyThatIsLongerThanAnIndexTakesIsLeftOut() {
        server.ask("FT.CREATE i SCHEMA t TAG");
        server.ask("HSET " + "k".repeat(100_000) + " t x");
        server.ask("HSET k t x");
        assertThat(ask("@t:{x}").items()).extracting(Frame::text).containsExactly("1", "k");
    }

    @Test
    void aSearchEndsAlthoughOtherClientsWriteAllTheTime() {
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG");
        int written = 0;
        int steps = 0;
        while (written < 5000 || indexes().catchUpForSearch()) {
            for (int i = 0; i < 100; i++) {
                server.ask("HSET d:" + written++ + " t x");
            }
            steps++;
            assertThat(steps).as("steps of a search").isLessThan(300);
        }
        assertThat(index().size()).isEqualTo(written);
    }

    @Test
    void documentsThatExpireTogetherAreRemovedInSteps() {
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG");
        for (int i = 0; i < 1000; i++) {
            server.ask("HSET d:" + i + " t x");
            server.ask("PEXPIREAT d:" + i + " " + (i % 2 == 0 ? NOW_MS + 10 : NOW_MS + 1000));
        }
        while (indexes().catchUp()) {
            // until the index has all changes
        }
        assertThat(index().size()).isEqualTo(1000);
        assertThat(indexes(NOW_MS + 11).catchUp()).isTrue();
        assertThat(index().size()).isBetween(600, 999);
        while (indexes(NOW_MS + 11).catchUp()) {
            // until all of them are removed
        }
        assertThat(index().size()).isEqualTo(500);
        while (indexes(NOW_MS + 1001).catchUp()) {
            // until the others are removed, too
        }
        assertThat(index().size()).isZero();
    }

    @Test
    void aDefinitionThatCannotBeUsedTakesNoMemoryAndHidesNoOtherIndex() {
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG");
        long before = server.keyspace().usedMemory();
        assertThat(server.ask("FT.CREATE j ON JSON SCHEMA $.a AS a TAG $[?( AS b TAG").isError()).isTrue();
        assertThat(server.keyspace().usedMemory()).isEqualTo(before);

        server.ask("HSET __granary:indexes index:a \"2:ON,4:JSON,6:SCHEMA,4:$[?(,3:TAG,\" index:z \"6:SCHEMA,1:t,3:TAG,\"");
        assertThat(server.ask("FT._LIST").items()).extracting(Frame::text).containsExactlyInAnyOrder("i", "z");
    }

    @Test
    void aFieldWithTooManyTagsKeepsItsKeyOut() {
        server.ask("FT.CREATE i SCHEMA t TAG");
        server.ask("HSET few t 1,2,3");
        server.ask("HSET many t " + IntStream.range(0, 200_000).mapToObj(Integer::toString).collect(Collectors.joining(",")));
        assertThat(ask("@t:{2}").items()).extracting(Frame::text).containsExactly("1", "few");
        assertThat(index().failures().all().error()).isEqualTo("The field has more than 131072 tags");
    }

    @Test
    void anIndexIsDroppedWithItsKeysWhileManyOfThemAreNoted() {
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG");
        server.ask("FT.CREATE all SCHEMA t TAG");
        for (int i = 0; i < 12_000; i++) {
            server.ask("HSET d:" + i + " t x" + i);
        }
        server.ask("HSET other t x");
        assertThat(server.ask("FT.TAGVALS all t").items()).hasSize(12_001);
        assertThat(server.ask("FT.DROPINDEX i DD").text()).isEqualTo("OK");
        assertThat(server.ask("KEYS *").items()).extracting(Frame::text).containsExactly("other");
        assertThat(server.ask("FT.TAGVALS all t").items()).extracting(Frame::text).containsExactly("x");
        assertThat(server.ask("FT.SEARCH all * NOCONTENT").items()).extracting(Frame::text).containsExactly("1", "other");
    }

    @Test
    void wordsAndTagsHaveALimit() {
        server.ask("FT.CREATE i SCHEMA text TEXT t TAG");
        server.ask("HSET short text \"lake " + "a".repeat(65_536) + "\"");
        server.ask("HSET long text \"lake " + "a".repeat(65_537) + "\"");
        server.ask("HSET tag t " + "a".repeat(65_537));
        assertThat(ask("lake").items()).hasSize(3);
        assertThat(ask("aaaa*").items()).extracting(Frame::text).containsExactly("1", "short");
        assertThat(ask("%aaaa%").items()).extracting(Frame::text).containsExactly("0");
        assertThat(index().failures().all().error()).isEqualTo("A tag has more than 65536 bytes");
    }
}
