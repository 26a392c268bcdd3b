package io.granary.tools.loader;

import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The kinds of state that a payload of DUMP lacks. */
public enum SideState {
    /** The compaction rules of time series. */
    RULES,
    /** The definitions of search indexes, with their synonyms, aliases and dictionaries. */
    INDEXES,
    /** The directives of modules that change what a command stores or finds. */
    SETTINGS,
    /** The libraries of functions. */
    FUNCTIONS,
    /** The protection of a key from eviction. */
    BLESS,
    /** The cap of a collection. */
    LIMIT;

    /** The name for {@code --leave-out}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The kinds that some names stand for. Other names are ignored. */
    public static Set<SideState> among(List<String> names) {
        return Stream.of(values()).filter(state -> names.stream().anyMatch(state.text()::equalsIgnoreCase))
                .collect(Collectors.toCollection(() -> EnumSet.noneOf(SideState.class)));
    }
}
