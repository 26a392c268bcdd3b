package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.HotKeys;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Shows the busiest keys of a cluster. */
record HotKeyReport(HotKeys keys) {

    private static final int SHOWN = 10;

    static HotKeyReport measure(Survey survey, Access access, int seconds) throws IOException {
        return new HotKeyReport(HotKeys.measure(survey.answeringAddresses(), access, seconds));
    }

    void show(Screen screen) {
        keys.problems().forEach(problem -> screen.warn("granary: no hot keys of " + problem));
        if (keys.keys().isEmpty()) {
            screen.say("No commands with keys were counted");
            return;
        }
        Table table = new Table("node", "core", "network", "key");
        keys.keys().stream().limit(SHOWN).forEach(key ->
                table.row(key.node().toString(), percent(key.time()), Table.size(Math.round(key.bytesPerSecond())) + "/s",
                        CliText.of(new Frame.Bulk(key.name()))));
        screen.print(table);
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f %%", 100 * share);
    }

    List<Map<String, Object>> facts() {
        return keys.keys().stream().limit(SHOWN).map(HotKeyReport::facts).toList();
    }

    private static Map<String, Object> facts(HotKeys.Key key) {
        return ImmutableMap.of(
                "node", key.node().toString(),
                "key", new String(key.name(), StandardCharsets.UTF_8),
                "core", key.time(),
                "bytesPerSecond", Math.round(key.bytesPerSecond()));
    }
}
