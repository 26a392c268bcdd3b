package io.granary.modules.search.text;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.tartarus.snowball.SnowballStemmer;
import org.tartarus.snowball.ext.danishStemmer;
import org.tartarus.snowball.ext.dutchStemmer;
import org.tartarus.snowball.ext.englishStemmer;
import org.tartarus.snowball.ext.finnishStemmer;
import org.tartarus.snowball.ext.frenchStemmer;
import org.tartarus.snowball.ext.germanStemmer;
import org.tartarus.snowball.ext.hungarianStemmer;
import org.tartarus.snowball.ext.italianStemmer;
import org.tartarus.snowball.ext.norwegianStemmer;
import org.tartarus.snowball.ext.portugueseStemmer;
import org.tartarus.snowball.ext.romanianStemmer;
import org.tartarus.snowball.ext.russianStemmer;
import org.tartarus.snowball.ext.spanishStemmer;
import org.tartarus.snowball.ext.swedishStemmer;
import org.tartarus.snowball.ext.turkishStemmer;

/**
 * The languages whose words have stems. The algorithms are those of Snowball, as in Redis. Their library gets no updates any more, but the
 * algorithms do not change either: the stems of an index and those of its queries have to agree for ever.
 */
final class Languages {

    /** By names in lower case. */
    private static final Map<String, Supplier<SnowballStemmer>> STEMMERS = new HashMap<>();

    static {
        STEMMERS.put("danish", danishStemmer::new);
        STEMMERS.put("dutch", dutchStemmer::new);
        STEMMERS.put("english", englishStemmer::new);
        STEMMERS.put("finnish", finnishStemmer::new);
        STEMMERS.put("french", frenchStemmer::new);
        STEMMERS.put("german", germanStemmer::new);
        STEMMERS.put("hungarian", hungarianStemmer::new);
        STEMMERS.put("italian", italianStemmer::new);
        STEMMERS.put("norwegian", norwegianStemmer::new);
        STEMMERS.put("portuguese", portugueseStemmer::new);
        STEMMERS.put("romanian", romanianStemmer::new);
        STEMMERS.put("russian", russianStemmer::new);
        STEMMERS.put("spanish", spanishStemmer::new);
        STEMMERS.put("swedish", swedishStemmer::new);
        STEMMERS.put("turkish", turkishStemmer::new);
    }

    private Languages() {}

    /** What finds the stems of a language. If it has none, each word is its own stem. One thread at a time may use it. */
    static Stemmer stemmer(String language) {
        Supplier<SnowballStemmer> known = STEMMERS.get(language);
        if (known == null) {
            return word -> word;
        }
        SnowballStemmer stemmer = known.get();
        return word -> {
            stemmer.setCurrent(Letters.decoded(word));
            stemmer.stem();
            return Letters.encoded(stemmer.getCurrent());
        };
    }
}
