package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.modules.search.expression.NumberText;
import io.granary.modules.search.index.Failures;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.rows.Cursors;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Definition.Option;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.Field.Flag;
import io.granary.modules.search.schema.FieldType;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** FT.INFO: the definition and the figures of an index. Clients read the first entries by their position. */
public final class InfoCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.INFO", "index:string", SearchAccess.anywhere(InfoCommand::info))
                .doc("1.0.0", "O(1)", "Returns the definition and the figures of an index.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    /** Redisson asks in a script whether an index exists, and looks for the words of Redis 8. Other clients compare the older text. */
    public static final String UNKNOWN_IN_SCRIPT = IndexCommands.UNKNOWN + ": no such index";

    private static final double MEGABYTE = 1 << 20;

    private final ReplyWriter reply;
    private final Definition definition;
    private long entries;

    private InfoCommand(ReplyWriter reply, Definition definition) {
        this.reply = reply;
        this.definition = definition;
    }

    /** Writes the reply for an index on several nodes, each of which has sent its {@link IndexFigures}. */
    public static void write(ReplyWriter reply, Definition definition, List<Frame> parts) {
        new InfoCommand(reply, definition).write(IndexFigures.sum(parts));
    }

    /** Writes only the entries that every node knows. */
    public static void writeDefinition(ReplyWriter reply, Definition definition) {
        new InfoCommand(reply, definition).write(null);
    }

    private static void info(SlotCall call) {
        Index index = SearchAccess.soonUpToDate(call, call.isOfScript() ? UNKNOWN_IN_SCRIPT : IndexCommands.UNKNOWN);
        Indexes indexes = SearchAccess.indexes(call);
        double share = indexes == null ? 1 : indexes.scannedShare(index);
        new InfoCommand(call.reply(), index.definition()).write(IndexFigures.of(index, index.size(), share));
    }

    private void write(@Nullable IndexFigures figures) {
        long mark = reply.buffer().mark();
        name("index_name");
        reply.bulk(definition.name());
        name("index_options");
        SearchText.reply(reply, Stream.of(Option.values()).filter(each -> each.isShown() && definition.options().contains(each))
                .map(Enum::name).toList());
        name("index_definition");
        definition();
        name("attributes");
        reply.array(definition.fields().size());
        definition.fields().forEach(this::attribute);
        if (figures != null) {
            figures(figures);
            statistics(figures);
        }
        reply.mapBefore(mark, entries);
    }

    private void name(String name) {
        reply.status(name);
        entries++;
    }

    private void integer(String name, long value) {
        name(name);
        reply.integer(value);
    }

    /** A size, an average or a time: a text in RESP2. */
    private void decimal(String name, double value) {
        name(name);
        decimal(reply, value);
    }

    static void decimal(ReplyWriter reply, double value) {
        if (reply.resp3()) {
            reply.dbl(value);
        } else {
            reply.bulk(NumberText.of(value));
        }
    }

    private void definition() {
        long mark = reply.buffer().mark();
        boolean hasLanguage = definition.arguments().stream().anyMatch("LANGUAGE"::equalsIgnoreCase);
        reply.status("key_type");
        reply.bulk(definition.json() ? "JSON" : "HASH");
        reply.status("prefixes");
        SearchText.reply(reply, definition.prefixes());
        int given = optional("filter", definition.filter());
        given += optional("default_language", hasLanguage ? definition.language() : null);
        given += optional("language_field", definition.languageField());
        reply.status("default_score");
        decimal(reply, definition.score());
        given += optional("score_field", definition.scoreField());
        given += optional("payload_field", definition.payloadField());
        reply.mapBefore(mark, 3L + given);
    }

    /** Writes an entry unless its value is null. Returns the number of entries written. */
    private int optional(String name, @Nullable String value) {
        if (value == null) {
            return 0;
        }
        reply.status(name);
        reply.bulk(value);
        return 1;
    }

    private void attribute(Field field) {
        long mark = reply.buffer().mark();
        List<Object> facts = new ArrayList<>(List.of("identifier", field.source(), "attribute", field.name(), "type", field.type().name()));
        if (field.type() == FieldType.TEXT) {
            facts.addAll(List.of("WEIGHT", field.weight()));
        } else if (field.type() == FieldType.TAG) {
            facts.addAll(List.of("SEPARATOR", field.separator() == 0 ? "" : String.valueOf(field.separator())));
        } else if (field.type() == FieldType.GEOSHAPE) {
            facts.addAll(List.of("coord_system", field.flat() ? "FLAT" : "SPHERICAL"));
        } else if (field.vector() != null) {
            facts.addAll(field.vector().facts());
        }
        for (Object fact : facts) {
            switch (fact) {
                case Integer number -> reply.integer(number);
                case Double number -> decimal(reply, number);
                default -> reply.bulk(fact.toString());
            }
        }
        List<String> flags = Stream.of(Flag.values()).filter(field::is).map(Enum::name).toList();
        if (reply.resp3()) {
            reply.status("flags");
            SearchText.reply(reply, flags);
            reply.mapBefore(mark, facts.size() / 2 + 1L);
        } else {
            flags.forEach(reply::status);
            reply.arrayBefore(mark, (long) facts.size() + flags.size());
        }
    }

    private void figures(IndexFigures figures) {
        integer("num_docs", figures.documents());
        integer("max_doc_id", figures.end());
        integer("num_terms", figures.words());
        integer("num_records", 0);
        double megabytes = figures.bytes() / MEGABYTE;
        for (String name : List.of("inverted_sz_mb", "vector_index_sz_mb")) {
            decimal(name, 0);
        }
        integer("total_inverted_index_blocks", 0);
        for (String name : List.of(
                "offset_vectors_sz_mb", "doc_table_size_mb", "sortable_values_size_mb", "key_table_size_mb", "tag_overhead_sz_mb",
                "text_overhead_sz_mb")) {
            decimal(name, 0);
        }
        decimal("total_index_memory_sz_mb", megabytes);
        for (String name : List.of(
                "geoshapes_sz_mb", "records_per_doc_avg", "bytes_per_record_avg", "offsets_per_term_avg", "offset_bits_per_record_avg")) {
            decimal(name, 0);
        }
        integer("hash_indexing_failures", figures.failures().getFirst().count());
        decimal("total_indexing_time", 0);
        integer("indexing", figures.scannedShare() < 1 && !figures.failures().getFirst().isOutOfMemory() ? 1 : 0);
        decimal("percent_indexed", figures.scannedShare());
        integer("number_of_uses", 1);
        integer("cleaning", 0);
    }

    private void statistics(IndexFigures figures) {
        name("gc_stats");
        zeros("bytes_collected", "total_ms_run", "total_cycles", "average_cycle_time_ms", "last_run_time_ms", "gc_numeric_trees_missed",
                "gc_blocks_denied");
        name("cursor_stats");
        reply.map(4);
        for (String name : List.of("global_idle", "global_total", "index_capacity", "index_total")) {
            reply.status(name);
            reply.integer(name.equals("index_capacity") ? Cursors.COUNT_MAX : figures.cursors());
        }
        List<String> stopWords = definition.stopWords();
        if (stopWords != null) {
            name("stopwords_list");
            SearchText.reply(reply, stopWords);
        }
        name("dialect_stats");
        zeros("dialect_1", "dialect_2", "dialect_3", "dialect_4");
        name("Index Errors");
        reply.map(4);
        errors(figures.failures().getFirst());
        reply.status("background indexing status");
        reply.status(figures.failures().getFirst().isOutOfMemory() ? "OOM failure" : "OK");
        name("field statistics");
        reply.array(definition.fields().size());
        for (int i = 0; i < definition.fields().size(); i++) {
            Field field = definition.fields().get(i);
            reply.map(3);
            reply.status("identifier");
            reply.bulk(field.source());
            reply.status("attribute");
            reply.bulk(field.name());
            reply.status("Index Errors");
            reply.map(3);
            errors(figures.failures().get(i + 1));
        }
    }

    private void zeros(String... names) {
        reply.map(names.length);
        for (String name : names) {
            reply.status(name);
            reply.integer(0);
        }
    }

    private void errors(Failures.Latest latest) {
        reply.status("indexing failures");
        reply.integer(latest.count());
        reply.status("last indexing error");
        reply.bulk(latest.error());
        reply.status("last indexing error key");
        reply.bulk(latest.key());
    }
}
