package io.granary.node.features.following;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class SiteTest {

    private static final Pair PAIR = new Pair("ab12", true, "192.0.2.1", 7001, true, "user", "secret");
    private static final Loss LOSS = new Loss(17, List.of(new Loss.Position("f00d", 5, 3, SlotSet.parse("0-9 20"))));

    /** What a merge leaves if the entries of the second site have the later stamps. */
    private static Site merged(Site one, Site later) {
        Map<String, List<String>> entries = new HashMap<>(one.entries());
        entries.putAll(later.entries());
        return Objects.requireNonNull(Site.of(entries));
    }

    @Test
    void theHigherEpochWinsOverALaterStampAndTakesNothingFromALowerOne() {
        Site standby = new Site(PAIR, 9, null, 4711, List.of("192.0.2.2:7002"));
        Site closed = new Site(PAIR, 11, LOSS, 0, List.of("192.0.2.2:7002"));
        assertThat(merged(closed, standby)).isEqualTo(closed);
        assertThat(merged(standby, closed)).isEqualTo(closed);
    }

    @Test
    void theEpochsOfAFormerPairDoNotCount() {
        Site next = new Site(new Pair("cd34", false, "192.0.2.3", 7001, false, "", ""), 0, null, 0, List.of());
        assertThat(merged(new Site(PAIR, 3, LOSS, 1, List.of()), next)).isEqualTo(next);
    }
}
