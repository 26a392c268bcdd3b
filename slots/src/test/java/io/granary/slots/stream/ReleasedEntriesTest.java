package io.granary.slots.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A replica gets an XCLAIM both when XNACK releases a deleted entry and when a claim drops such an entry. It must tell them apart. */
class ReleasedEntriesTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final String PENDING = "XPENDING s g - + 10";

    private final InProcess primary = new InProcess(false, NOW_MS);
    private final InProcess replica = new InProcess(false, NOW_MS);

    @BeforeEach
    void deliverAnEntry() {
        replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
        primary.record();
        run("XADD s 1-1 a b", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >");
    }

    @AfterEach
    void close() {
        primary.close();
        replica.close();
    }

    private void run(String... requests) {
        for (String request : requests) {
            assertThat(primary.ask(request).isError()).as(request).isFalse();
        }
        for (List<String> effect : primary.effects()) {
            replica.ask(effect.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList());
        }
    }

    private void assertPending(int entries) {
        assertThat(primary.ask(PENDING).items()).hasSize(entries);
        assertThat(replica.ask(PENDING)).isEqualTo(primary.ask(PENDING));
    }

    @Test
    void aDeletedEntryStaysPendingEachTimeItIsReleased() {
        run("XDEL s 1-1", "XNACK s g FAIL IDS 1 1-1");
        assertPending(1);
        run("XNACK s g FAIL IDS 1 1-1");
        assertPending(1);
    }

    @Test
    void xinfoCountsReleasedEntriesUntilTheyAreClaimed() {
        run("XNACK s g FAIL IDS 1 1-1");
        assertThat(fieldsOfGroup()).containsSequence(Frame.Bulk.of("nacked-count"), primary.ask("XLEN s"));
        run("XAUTOCLAIM s g d 0 0");
        assertThat(fieldsOfGroup()).doesNotContain(Frame.Bulk.of("nacked-count"));
    }

    private List<Frame> fieldsOfGroup() {
        return primary.ask("XINFO STREAM s FULL").items().getLast().items().getFirst().items();
    }

    @Test
    void aClaimDropsAReleasedEntryThatWasDeleted() {
        run("XNACK s g FAIL IDS 1 1-1", "XDEL s 1-1", "XAUTOCLAIM s g d 0 0");
        assertPending(0);
    }
}
