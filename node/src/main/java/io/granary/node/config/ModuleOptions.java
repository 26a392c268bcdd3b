package io.granary.node.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The options of a {@code loadmodule} line, which were the only settings of a module before Redis 8.
 *
 * @param directives the directives that have the same effect, with their values
 * @param complete whether they stand for all options
 */
public record ModuleOptions(Map<String, String> directives, boolean complete) {

    private static final Map<String, Map<String, String>> BY_MODULE = Map.of(
            "timeseries", TimeSeriesDirectives.BY_OPTION, "search", SearchDirectives.BY_OPTION,
            "bf", FilterDirectives.BY_OPTION, "bloom", FilterDirectives.BY_OPTION);

    /**
     * Translates options. The first of repeated ones applies.
     *
     * @param module its name in {@code MODULE LIST}, or in the name of its file
     */
    public static ModuleOptions of(String module, List<String> words) {
        Map<String, String> known = BY_MODULE.getOrDefault(module, Map.of());
        Map<String, String> directives = new LinkedHashMap<>();
        boolean complete = true;
        int next = 0;
        while (next < words.size()) {
            String directive = known.get(words.get(next++).toUpperCase(Locale.ROOT));
            if (directive == null) {
                complete = false;
            } else {
                directives.putIfAbsent(directive, next < words.size() ? words.get(next++) : "");
            }
        }
        return new ModuleOptions(directives, complete);
    }
}
