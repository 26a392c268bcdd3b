package io.granary.tools.loader;

import io.granary.node.config.ModuleOptions;
import io.granary.resp.Frame;
import io.granary.slots.command.TimeSeriesSettings;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.loader.TargetNodes.Place;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Compares the module settings of a source with those of the cluster. Redis 8 has them as directives. Before that, they were options of
 * {@code loadmodule}, which only MODULE LIST shows.
 */
final class ModuleSettings {

    private static final String SERIES = "timeseries";
    private static final String FILTERS = "bf";
    private static final String COMPACTIONS = "ts-compaction-policy";

    /** @param usual the default of Redis, which Granary applies too if it lacks the directive */
    private record Setting(String directive, String module, String usual) {}

    /** The settings that change what a command stores or finds. */
    private static final List<Setting> SETTINGS = List.of(
            new Setting(COMPACTIONS, SERIES, ""),
            new Setting("ts-retention-policy", SERIES, "0"),
            new Setting("ts-duplicate-policy", SERIES, "block"),
            new Setting("ts-ignore-max-time-diff", SERIES, "0"),
            new Setting("ts-ignore-max-val-diff", SERIES, "0"),
            new Setting("search-default-dialect", "search", "1"),
            new Setting("bf-error-rate", FILTERS, "0.01"),
            new Setting("bf-initial-size", FILTERS, "100"),
            new Setting("bf-expansion-factor", FILTERS, "2"),
            new Setting("cf-initial-size", FILTERS, "1024"),
            new Setting("cf-bucket-size", FILTERS, "2"),
            new Setting("cf-max-iterations", FILTERS, "20"),
            new Setting("cf-expansion-factor", FILTERS, "1"),
            new Setting("cf-max-expansions", FILTERS, "32"));

    /** The replies of each node for {@link #SETTINGS}. */
    private final Map<Address, List<Frame>> ofNodes = new LinkedHashMap<>();

    /** Asks the replicas too, because they keep their own settings after a failover. */
    ModuleSettings(TargetNodes nodes) throws IOException {
        for (NodeReport node : nodes.survey().members().answering()) {
            if (!node.isWitness() && (node.isPrimary() || node.isGranary())) {
                try (Connection connection = nodes.open(new Place(node.address(), new TargetDatabase(TargetDatabase.CLUSTER, 0)))) {
                    ofNodes.put(node.address(), directives(connection));
                }
            }
        }
    }

    /**
     * Reports each setting that the source has changed and a node lacks. Followed requests create filters with the defaults of the
     * nodes, so these must always be equal then.
     *
     * @param hasSeries whether the source has time series. Then the cluster must also keep the defaults that the source has kept
     */
    void compare(Connection source, boolean hasSeries, SideStateCheck check) throws IOException {
        Map<String, List<String>> options = options(source);
        List<Frame> atSource = directives(source);
        for (int i = 0; i < SETTINGS.size(); i++) {
            Setting setting = SETTINGS.get(i);
            String theirs = value(atSource.get(i));
            theirs = theirs == null ? option(setting, options.get(setting.module)) : theirs;
            boolean followsFilters = check.isCopiedByNodes() && setting.module.equals(FILTERS);
            boolean inUse = followsFilters || (hasSeries && setting.module.equals(SERIES));
            if (theirs == null) {
                if (inUse && setting.directive.equals(COMPACTIONS)) {
                    check.warn("the old server does not show the settings of its time series. Compare them with CONFIG GET ts-* here");
                } else if (followsFilters && isChanged(i)) {
                    check.warn("the old server does not show " + setting.directive + ", so new filters get the value of the cluster");
                }
            } else if (inUse || !areEqual(theirs, setting.usual)) {
                requireValue(i, theirs, check);
            }
        }
    }

    /** Whether a node has another value than the usual one. */
    private boolean isChanged(int index) {
        return ofNodes.values().stream().map(replies -> value(replies.get(index)))
                .anyMatch(shown -> shown != null && !areEqual(shown, SETTINGS.get(index).usual));
    }

    /** Names the first node that has another value. */
    private void requireValue(int index, String theirs, SideStateCheck check) {
        Setting setting = SETTINGS.get(index);
        for (Map.Entry<Address, List<Frame>> node : ofNodes.entrySet()) {
            String shown = value(node.getValue().get(index));
            String ours = Objects.requireNonNullElse(shown, setting.usual);
            if (!areEqual(theirs, ours)) {
                check.found(SideState.SETTINGS, setting.directive + " is '" + theirs + "' at the old server, and '" + ours + "' at "
                        + node.getKey() + ". " + (shown == null ? "That node does not show or have this directive"
                                : "Give all nodes the same value with CONFIG SET"));
                return;
            }
        }
    }

    private static List<Frame> directives(Connection server) throws IOException {
        return server.callAll(SETTINGS.stream().map(setting -> new Object[] {"CONFIG", "GET", setting.directive}).toList());
    }

    /** Null if the server does not have the directive, or the user may not ask. */
    private static @Nullable String value(Frame reply) {
        return reply instanceof Frame.Array(List<Frame> pair) && pair.size() == 2 ? Replies.texts(reply).get(pair.getFirst().text())
                : null;
    }

    /** The options of each module that shows them. */
    private static Map<String, List<String>> options(Connection server) throws IOException {
        Map<String, List<String>> options = new HashMap<>();
        if (server.callAll(List.<Object[]>of(new Object[] {"MODULE", "LIST"})).getFirst() instanceof Frame.Array(List<Frame> modules)) {
            for (Frame module : modules) {
                Map<String, Frame> facts = Replies.map(module);
                Frame name = facts.get("name");
                if (name != null && facts.get("args") instanceof Frame.Array(List<Frame> words)) {
                    options.put(name.text().toLowerCase(Locale.ROOT), words.stream().map(Frame::text).toList());
                }
            }
        }
        return options;
    }

    /** @param words null if the options of the module are unknown */
    private static @Nullable String option(Setting setting, @Nullable List<String> words) {
        if (words == null) {
            return null;
        }
        return ModuleOptions.of(setting.module, words).directives().getOrDefault(setting.directive, setting.usual);
    }

    private static boolean areEqual(String one, String other) {
        return normalized(one).equals(normalized(other));
    }

    /** Redis reports 0 as 0.000000, and spells the rules of a policy anew. */
    private static String normalized(String value) {
        if (value.matches("\\d+([.]\\d+)?")) {
            return new BigDecimal(value).stripTrailingZeros().toPlainString();
        }
        List<TimeSeriesSettings.Compaction> rules = TimeSeriesSettings.Compaction.parse(value);
        return (rules == null ? value : rules.toString()).toLowerCase(Locale.ROOT);
    }
}
