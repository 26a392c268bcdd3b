package io.granary.modules.search;

import io.granary.modules.search.schema.Words;
import io.granary.resp.Request;
import io.granary.slots.command.SearchSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** The options that a node adds to a client's request before it asks the shards. So the settings of this one node decide on the reply. */
public final class ShardOptions {
    /** Only with this option do shards send the arrays of dialect 3. */
    static final String ARRAYS = "_ARRAYS";

    private final Supplier<SearchSettings> current;

    public ShardOptions(Supplier<SearchSettings> current) {
        this.current = current;
    }

    /**
     * The options for any request. Refuses one that exceeds a limit.
     *
     * @param canExpand whether the client has RESP3 and the index has JSON
     */
    public List<String> of(Request request, boolean canExpand) {
        if (request.is(0, "FT.PROFILE")) {
            ProfileOptions profile = ProfileOptions.parse(request);
            return of(profile.aggregates() ? "FT.AGGREGATE" : "FT.SEARCH", request, profile.text(), canExpand);
        }
        return request.count() > SearchCommand.QUERY ? of(SearchText.of(request, 0), request, SearchCommand.QUERY, canExpand) : List.of();
    }

    private List<String> of(String command, Request request, int text, boolean canExpand) {
        SearchSettings settings = current.get();
        List<String> added = new ArrayList<>();
        switch (command) {
            case "FT.SEARCH", "FT.EXPLAIN", "FT.EXPLAINCLI" -> {
                SearchOptions options = SearchOptions.parse(Words.of(request, text + 1));
                if (options.limitRows(settings)) {
                    added.addAll(List.of("LIMIT", Integer.toString(options.offset), Integer.toString(options.rows)));
                }
                options.expandOnlyIf(canExpand);
                if (options.namesExpand && !options.expands) {
                    added.addAll(List.of("FORMAT", "STRING"));
                }
                addDefaults(options, settings, added);
            }
            case "FT.AGGREGATE" -> {
                AggregateOptions options = AggregateOptions.parse(Words.of(request, text + 1));
                if (options.limitRows(settings)) {
                    added.addAll(List.of("LIMIT", "0", Integer.toString(settings.aggregateRowsMax())));
                }
                addDefaults(options.query, settings, added);
            }
            case "FT.HYBRID" -> addDefaults(HybridOptions.parse(Words.of(request, text)).query, settings, added);
            case "FT.SPELLCHECK" -> addDefaults(SpellCheckOptions.parse(request, _ -> List.of()).query(), settings, added);
            default -> {
                // has no query
            }
        }
        return added;
    }

    private void addDefaults(SearchOptions options, SearchSettings settings, List<String> added) {
        if (options.dialect(settings) != options.dialect(settings.ofShard())) {
            added.addAll(List.of("DIALECT", Integer.toString(options.dialect(settings))));
        }
        if (options.takeDefaultScorer(settings)) {
            added.addAll(List.of("SCORER", settings.scorer()));
        }
        // shards have no partial results, so their timeout is always an error
        if (options.timeoutMs == SearchOptions.NOT_GIVEN && settings.failsOnTimeout()) {
            added.addAll(List.of("TIMEOUT", Integer.toString(settings.timeoutMs())));
        }
        if (options.wantsArrays(settings)) {
            added.add(ARRAYS);
        }
    }
}
