package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Merges and the text form of the document that nodes share. */
@Timeout(60)
class SharedDocumentTest {

    private static SharedEntry user(String name, long timeMs, long tie, String... content) {
        return new SharedEntry(SharedKind.USER.word(), name, new Stamp(timeMs, tie), List.of(content));
    }

    private static SharedDocument document(SharedEntry... entries) {
        return SharedDocument.of(List.of(entries));
    }

    private static SharedDocument read(SharedDocument document) throws MalformedDocumentException {
        return DocumentText.parse(DocumentText.of(document));
    }

    @Test
    void theLaterChangeWinsOnBothSides() {
        SharedDocument one = document(user("alice", 1, 5, "on"), user("bob", 3, 5, "on"));
        SharedDocument other = document(user("alice", 2, 5, "off"), user("bob", 2, 5, "off"));
        assertThat(one.merge(other).entries()).isEqualTo(other.merge(one).entries())
                .extracting(SharedEntry::content).containsExactly(List.of("off"), List.of("on"));
    }

    @Test
    void changesInTheSameMillisecondHaveOneWinner() {
        SharedDocument one = document(user("alice", 1, -7, "on"));
        SharedDocument other = document(user("alice", 1, 7, "off"));
        assertThat(one.merge(other).entries()).isEqualTo(other.merge(one).entries()).isEqualTo(other.entries());
    }

    @Test
    void theDocumentOfAClusterDoesNotChangeWhenANewNodeBringsALaterOne() {
        SharedDocument cluster = document(user("alice", 1, 5, "on")).ofCluster();
        SharedDocument own = document(user("alice", 2, 5, "off"), user("bob", 2, 5, "on"));
        assertThat(cluster.merge(own).entries()).isEqualTo(own.merge(cluster).entries()).isEqualTo(cluster.entries());
        assertThat(cluster.merge(own.ofCluster()).entries(SharedKind.USER)).isEqualTo(own.entries(SharedKind.USER));
    }

    @Test
    void aDeletionStaysWhenANodeBringsTheOldEntryBack() {
        SharedDocument deleted = document(user("alice", 2, 1));
        SharedDocument old = document(user("alice", 1, 1, "on"));
        assertThat(deleted.merge(old).entries()).singleElement().matches(SharedEntry::isDeleted);
        assertThat(old.merge(deleted).version()).isEqualTo(deleted.version());
    }

    @Test
    void aNewChangeIsLaterThanAllKnownOnesEvenIfTheClockIsBehind() {
        assertThat(document(user("alice", 900, 1, "on")).nextTimeMs(100)).isEqualTo(901);
        assertThat(SharedDocument.EMPTY.nextTimeMs(100)).isEqualTo(100);
    }

    @Test
    @Tag("seeded")
    void theOrderOfMergesDoesNotMatter() throws MalformedDocumentException {
        long seed = Long.getLong("granary.seed", 1);
        Random random = new Random(seed);
        for (int round = 0; round < 200; round++) {
            List<SharedDocument> documents = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                documents.add(randomDocument(random));
            }
            SharedDocument first = mergedInAnyOrder(documents, random);
            SharedDocument second = mergedInAnyOrder(documents, random);
            assertThat(second.entries()).as("seed " + seed).isEqualTo(first.entries());
            assertThat(read(second).version()).as("seed " + seed).isEqualTo(first.version());
        }
    }

    private static SharedDocument mergedInAnyOrder(List<SharedDocument> documents, Random random) {
        List<SharedDocument> shuffled = new ArrayList<>(documents);
        shuffled.add(documents.get(random.nextInt(documents.size())));
        Collections.shuffle(shuffled, random);
        return shuffled.stream().reduce(SharedDocument.EMPTY, SharedDocument::merge);
    }

    private static SharedDocument randomDocument(Random random) {
        List<SharedEntry> entries = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            SharedKind kind = SharedKind.values()[random.nextInt(3)];
            List<String> content = random.nextInt(4) == 0 ? List.of() : List.of(randomText(random));
            entries.add(new SharedEntry(kind.word(), "n" + random.nextInt(4), new Stamp(random.nextInt(3), random.nextLong()), content));
        }
        SharedDocument document = SharedDocument.of(entries);
        return random.nextBoolean() ? document.ofCluster() : document;
    }

    private static String randomText(Random random) {
        byte[] bytes = new byte[random.nextInt(20)];
        random.nextBytes(bytes);
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    @Test
    void theTextKeepsEveryByteAndUnknownKinds() throws MalformedDocumentException {
        StringBuilder bytes = new StringBuilder();
        for (char c = 0; c < 256; c++) {
            bytes.append(c);
        }
        SharedDocument document = document(
                user("a\"b\\ü", 1, Long.MIN_VALUE, bytes.toString(), ""),
                new SharedEntry("something-newer", "x", new Stamp(2, 3), List.of("1", "2")));
        assertThat(read(document).entries()).isEqualTo(document.entries());
    }

    @Test
    void anyDamageIsNoticedAndTheReasonShowsNoContent() {
        byte[] text = DocumentText.of(document(user("alice", 1, 1, "on #c0ffee")));
        for (int i = 0; i < text.length; i++) {
            byte[] damaged = text.clone();
            damaged[i] ^= 1;
            assertThatThrownBy(() -> DocumentText.parse(damaged)).as("byte " + i)
                    .isInstanceOf(MalformedDocumentException.class).message().doesNotContain("c0ffee");
        }
        for (int length = 0; length < text.length; length++) {
            byte[] cut = Arrays.copyOf(text, length);
            assertThatThrownBy(() -> DocumentText.parse(cut)).isInstanceOf(MalformedDocumentException.class);
        }
    }

    @Test
    void onlyTheLatestDeletionsAreRemembered() {
        List<SharedEntry> deletions = new ArrayList<>();
        for (int i = 0; i < SharedDocument.DELETIONS_MAX + 5; i++) {
            deletions.add(user("u" + i, i, 1));
        }
        SharedDocument document = SharedDocument.of(deletions).merge(document(user("alice", 1, 1, "on")));
        assertThat(document.entries()).hasSize(SharedDocument.DELETIONS_MAX + 1);
        assertThat(document.find(SharedKind.USER, "u4")).isNull();
        assertThat(document.find(SharedKind.USER, "u5")).isNotNull();
        assertThat(document.find(SharedKind.USER, "alice")).isNotNull();
    }
}
