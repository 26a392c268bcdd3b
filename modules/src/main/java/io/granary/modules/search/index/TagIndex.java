package io.granary.modules.search.index;

import static io.granary.slots.packed.Ascii.isSpace;

import io.granary.modules.search.query.Matching;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.Field.Flag;
import io.granary.modules.search.storage.Dictionary;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Postings;
import io.granary.modules.search.storage.Sweep;
import io.granary.modules.search.text.Letters;
import io.granary.modules.search.text.TermMatcher;
import io.granary.slots.command.HeapRoom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The tags of a TAG field, and the documents of each. */
final class TagIndex implements FieldIndex<List<String>> {

    /** The most tags of a document. Each needs some memory in the heap until the document is added. */
    private static final int TAGS_MAX = 1 << 17;

    /** Searches for patterns copy each tag to the heap. */
    private static final int TAG_BYTES_MAX = 1 << 16;

    private final Source source;
    private final char separator;
    private final boolean foldsCase;
    private final boolean indexesEmpty;
    private final Dictionary tags;
    private final Postings postings;

    TagIndex(Field field, Source source, IndexMemory memory) {
        this.source = source;
        separator = field.separator();
        foldsCase = !field.is(Flag.CASESENSITIVE);
        indexesEmpty = field.is(Flag.INDEXEMPTY);
        tags = new Dictionary(memory, Postings.BYTES);
        postings = new Postings(memory);
    }

    @Override
    public Source source() {
        return source;
    }

    @Override
    public @Nullable List<String> read(KeyReader key) throws InvalidFieldException {
        List<String> texts = key.texts(source, true);
        if (texts == null) {
            return null;
        }
        List<String> found = new ArrayList<>();
        for (String text : texts) {
            split(text, found);
        }
        return found;
    }

    private void split(String text, List<String> into) throws InvalidFieldException {
        if (separator == 0) {
            addTag(text, into);
            return;
        }
        int from = 0;
        for (int end = text.indexOf(separator); end >= 0; end = text.indexOf(separator, from)) {
            addTag(trimmed(text.substring(from, end)), into);
            from = end + 1;
        }
        addTag(trimmed(text.substring(from)), into);
    }

    private void addTag(String tag, List<String> into) throws InvalidFieldException {
        if (!tag.isEmpty() || indexesEmpty) {
            if (into.size() == TAGS_MAX) {
                throw new InvalidFieldException("The field has more than " + TAGS_MAX + " tags");
            }
            if (tag.length() > TAG_BYTES_MAX) {
                throw new InvalidFieldException("A tag has more than " + TAG_BYTES_MAX + " bytes");
            }
            into.add(folded(tag));
        }
    }

    private static String trimmed(String tag) {
        int from = 0;
        int end = tag.length();
        while (from < end && isSpace(tag.charAt(from))) {
            from++;
        }
        while (end > from && isSpace(tag.charAt(end - 1))) {
            end--;
        }
        return tag.substring(from, end);
    }

    private String folded(String tag) {
        return foldsCase ? Letters.lower(tag) : tag;
    }

    @Override
    public void add(int document, List<String> value) {
        for (String tag : value) {
            postings.add(tags.data(tags.findOrAdd(tag)), document);
        }
    }

    @Override
    public void sweep(Sweep sweep) {
        postings.sweep(sweep, tags::end, tag -> tags.has(tag) ? tags.data(tag) : 0, tag -> {
            if (postings.count(tags.data(tag)) == 0) {
                tags.remove(tag);
            }
        });
    }

    /** Adds the documents with a tag to a set. */
    void find(Term term, Matching options, DocumentSet into) {
        if (term instanceof Term.Exact(String text)) {
            int tag = tags.find(folded(text));
            if (tag >= 0) {
                postings.addTo(into, tags.data(tag));
            }
            return;
        }
        TermMatcher.of(term.with(this::folded)).among(tags).limit(options.expansionsOf(term))
            .forEach(tag -> postings.addTo(into, tags.data(tag)));
    }

    /** All tags that a living document has, in the order of their bytes. */
    Stream<String> values(DocumentSet alive) {
        HeapRoom.require(3L * Integer.BYTES * tags.size());
        int[] used = IntStream.range(0, tags.end()).filter(tag -> tags.has(tag) && postings.hasAny(tags.data(tag), alive)).toArray();
        tags.sort(used);
        return IntStream.of(used).mapToObj(tags::name);
    }
}
