package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.tools.granary.ProgressLine.Amount;
import io.granary.tools.granary.ProgressLine.Work;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The line about long work: a backup, an import, a restoration, moves of slots, and the copy of a server. */
class ProgressLineTest {

    private static Work keys(long done, double share) {
        return new Work(share, Amount.keys(done));
    }

    @Test
    void theFirstAmountIsShownInFullAndAllHaveRates() {
        Work before = new Work(0, new Amount(0, 4096, "slots"), Amount.keys(0));
        Work now = new Work(0.255, new Amount(1044, 4096, "slots"), Amount.keys(120_000));
        assertThat(ProgressLine.text(before, now, 4)).isEqualTo("1,044 of 4,096 slots (25 %), 261 slots/s, 30,000 keys/s, 12 s left");
        assertThat(ProgressLine.text(new Work(0, Amount.bytes(0)), new Work(0.5, Amount.bytes(3 << 20)), 2))
                .isEqualTo("3.00M (50 %), 1.50M/s, 2 s left");
    }

    @Test
    void withoutAShareThereIsNoTimeLeft() {
        assertThat(ProgressLine.text(keys(0, 0), keys(10, 0), 2)).isEqualTo("10 keys, 5 keys/s");
        assertThat(ProgressLine.text(keys(0, 0), keys(10, 1), 2)).isEqualTo("10 keys (100 %), 5 keys/s");
    }

    @Test
    void whatAnEarlierCommandHasDoneMakesNoneFaster() {
        assertThat(ProgressLine.text(keys(900, 0.9), keys(950, 0.95), 600)).isEqualTo("950 keys (95 %), 0 keys/s, 10 min left");
    }

    @Test
    void afterTheLastAmountTheLineSaysWhatTheWorkWaitsFor() {
        Work copied = new Work(1, List.of(new Amount(9, 9, "slots")), "all nodes know the new owners");
        assertThat(ProgressLine.text(keys(0, 0), copied, 2)).isEqualTo("9 of 9 slots; waiting until all nodes know the new owners");
    }

    @Test
    void aTerminalSeesALineThatIsWrittenOverAndGoesInTheEnd() {
        StringWriter out = new StringWriter();
        CommandLine line = GranaryCli.commandLine();
        line.setOut(new PrintWriter(out, true));
        try (ProgressLine _ = new ProgressLine(new Screen(line, false), () -> keys(7, 0), "", true)) {
            await().until(() -> out.toString().contains("7 keys"));
        }
        assertThat(out.toString()).startsWith("\r\u001b[K7 keys").endsWith("\r\u001b[K").doesNotContain("\n");
    }

    @Test
    @Tag("system")
    void aProgramReadsTheProgressOnTheErrorStream() {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine line = GranaryCli.commandLine();
        line.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        try (ProgressLine _ = new ProgressLine(new Screen(line, true), () -> keys(7, 0), "", false)) {
            await().until(() -> err.toString().startsWith("7 keys, 0 keys/s\n"));
        }
        assertThat(out.toString()).isEmpty();
    }
}
