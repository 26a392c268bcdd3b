package io.granary.modules.search.text;

import io.granary.modules.search.query.Query;
import java.util.List;

/** How far apart the parts of a query are in a document. The scorers of Redis 7 divide by this number. */
final class Proximity {
    private final PhraseWord[] words;

    /** How many parts each document matches at least. */
    private final int partsMin;

    Proximity(Query query, TextIndex index, TextSearch search) {
        List<Query> parts = query.parts().stream().map(part -> part instanceof Query.Optional(Query inner) ? inner : part).toList();
        words = PhraseWord.of(parts, index, search);
        partsMin = query instanceof Query.Or ? 1 : parts.size();
    }

    /** The root of the sum of the squared distances between neighbouring parts, rounded down. Documents come in ascending order. */
    int of(int document) {
        double squares = 0;
        PhraseWord previous = null;
        for (PhraseWord word : words) {
            word.resume();
            word.moveTo(document);
            word.readPlaces(document);
            if (!word.isAtEnd()) {
                squares += previous == null ? 0 : StrictMath.pow(word.distanceTo(previous), 2);
                previous = word;
            }
        }
        return Math.max(1, squares > 0 ? (int) Math.sqrt(squares) : partsMin - 1);
    }
}
