package io.granary.modules.search.text;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LanguagesTest {

    @ParameterizedTest
    @CsvSource({
        "runs, run", "running, run", "hoping, hope", "hopping, hop", "agreed, agre", "feed, feed", "sing, sing", "ties, tie", "cries, cri",
        "gas, gas", "gaps, gap", "caresses, caress", "by, by", "say, say", "happily, happili", "yearly, year", "keyboards, keyboard",
        "national, nation", "nationally, nation", "generously, generous", "general, general", "usefulness, use", "archaeology, archaeolog",
        "formative, format", "vision, vision", "adoption, adopt", "controlling, control", "rate, rate", "debate, debat",
        "skies, sky", "news, news", "proceeded, proceed", "earrings, earring"
    })
    void anEnglishEndingIsRemovedIfEnoughOfTheWordIsLeft(String word, String stem) {
        assertEquals(stem, Languages.stemmer("english").stem(word));
    }

    @ParameterizedTest
    @CsvSource({
        "danish, hundene, hund", "dutch, boeken, boek", "finnish, taloissa, talo", "french, continuellement, continuel",
        "german, häuser, haus", "hungarian, házakban, ház", "italian, bambini, bambin", "norwegian, husene, hus",
        "portuguese, cidades, cidad", "romanian, copiilor, cop", "russian, книги, книг", "spanish, canciones, cancion",
        "swedish, husen, hus", "turkish, evler, ev", "tamil, words, words"
    })
    void wordsOfOtherLanguagesHaveStems(String language, String word, String stem) {
        assertEquals(stem, Letters.decoded(Languages.stemmer(language).stem(Letters.encoded(word))));
    }
}
