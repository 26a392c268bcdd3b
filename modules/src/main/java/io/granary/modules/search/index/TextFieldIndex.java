package io.granary.modules.search.index;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.storage.Sweep;
import io.granary.modules.search.text.TextIndex;
import io.granary.slots.command.CommandException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A TEXT field. All of them share one index of words.
 *
 * @param number that of the field in the index of words
 * @param language where each key has its language; null if all have that of the index
 */
record TextFieldIndex(Source source, int number, TextIndex words, @Nullable Source language) implements FieldIndex<TextFieldIndex.Texts> {

    /** @param language null for that of the index */
    record Texts(List<String> texts, @Nullable String language) {

        long bytes() {
            return texts.stream().mapToLong(String::length).sum();
        }
    }

    @Override
    public @Nullable Texts read(KeyReader key) throws InvalidFieldException {
        List<String> texts = key.texts(source, false);
        return texts == null ? null : new Texts(texts, language == null ? null : language(key, language));
    }

    /** The language of the open key; null if it names none that exists. */
    private static @Nullable String language(KeyReader key, Source source) {
        try {
            Value value = key.value(source);
            String name = value == null ? "" : value.text().toLowerCase(Locale.ROOT);
            return Definition.LANGUAGES.contains(name) ? name : null;
        } catch (CommandException _) {
            // the value is too long to be a language
            return null;
        }
    }

    @Override
    public void add(int document, Texts value) {
        words.addTexts(document, number, value.texts, value.language);
    }

    @Override
    public void sweep(Sweep sweep) {
        // once for all fields, in FieldIndexes
    }
}
