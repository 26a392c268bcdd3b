package io.granary.modules.search.query;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.modules.search.query.Query.And;
import io.granary.modules.search.query.Query.GeoRadius;
import io.granary.modules.search.query.Query.Missing;
import io.granary.modules.search.query.Query.None;
import io.granary.modules.search.query.Query.Not;
import io.granary.modules.search.query.Query.NumericRange;
import io.granary.modules.search.query.Query.Or;
import io.granary.modules.search.query.Query.Phrase;
import io.granary.modules.search.query.Query.Tags;
import io.granary.modules.search.query.Query.Word;
import io.granary.modules.search.query.Term.Contains;
import io.granary.modules.search.query.Term.Exact;
import io.granary.modules.search.query.Term.Fuzzy;
import io.granary.modules.search.query.Term.Prefix;
import io.granary.modules.search.query.Term.Suffix;
import io.granary.modules.search.query.Term.Wildcard;
import io.granary.slots.command.CommandException;
import io.granary.slots.tier.Seeds;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class QueryParserTest {

    private static final double INFINITY = Double.POSITIVE_INFINITY;
    private static final Set<String> STOP_WORDS = Set.of("the", "or", "and");

    private static final Query A = word("a");
    private static final Query B = word("b");
    private static final Query C = word("c");
    private static final Query D = word("d");

    private static Query word(String text) {
        return word(new Exact(text));
    }

    private static Query word(Term term) {
        return new Word(null, term, false);
    }

    private static Query in(String field, String text) {
        return new Word(List.of(field), new Exact(text), false);
    }

    private static Query phrase(@Nullable List<String> fields, int slop, String... words) {
        return new Phrase(fields, Stream.of(words).map(each -> new Word(fields, new Exact(each), true)).toList(), slop, true);
    }

    private static boolean isStopWord(String word) {
        return STOP_WORDS.contains(word.toLowerCase(Locale.ROOT));
    }

    private static ParsedQuery parsed(int dialect, String query, String... parameters) {
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < parameters.length; i += 2) {
            values.put(parameters[i], parameters[i + 1]);
        }
        return QueryParser.parse(query, values, dialect, PlainWords.without(QueryParserTest::isStopWord));
    }

    private static Query parse(String query, String... parameters) {
        return parsed(2, query, parameters).filter();
    }

    private static String error(String query, String... parameters) {
        return assertThrows(CommandException.class, () -> parse(query, parameters)).text();
    }

    private static Query and(Query... parts) {
        return new And(List.of(parts));
    }

    private static Query or(Query... parts) {
        return new Or(List.of(parts));
    }

    private static Query tags(String field, Term... terms) {
        return new Tags(field, List.of(terms));
    }

    private static Query range(double min, boolean includesMin, double max, boolean includesMax) {
        return new NumericRange("n", min, includesMin, max, includesMax);
    }

    // -- words

    @Test
    void marksSeparateWords() {
        assertEquals(and(word("Año"), word("b_2"), C), parse("Año b_2,c"));
        assertEquals(word("a-b c"), parse("a\\-b\\ c"));
        assertEquals(and(A, new Not(B)), parse("a-b"));
    }

    @Test
    void patternsStandForManyWords() {
        assertEquals(word(new Prefix("wor")), parse("wor*"));
        assertEquals(word(new Suffix("ord")), parse("*ord"));
        assertEquals(word(new Contains("or")), parse("*or*"));
        assertEquals(word(new Fuzzy("word", 2)), parse("%%word%%"));
        assertEquals(word(new Wildcard("W?r*")), parse("w'W?r*'"));
        assertEquals(and(word(new Prefix("star")), word("moon")), parse("star*moon"));
    }

    @Test
    void aPhraseKeepsItsStopWords() {
        assertEquals(phrase(null, 0, "In", "the", "well", "known"), parse("\"In the well-known\""));
        assertEquals(phrase(List.of("t"), 0), parse("@t:\"\""));
    }

    @Test
    void stopWordsAreDroppedWhereverTheyStand() {
        assertEquals(A, parse("the a"));
        assertEquals(and(A, B), parse("a OR b"));
        assertEquals(and(A, B), parse("(a) AND (b)"));
        assertEquals(A, parse("a | the"));
        assertEquals(A, parse("a -the ~the @t:the (the)=>{$weight:2}"));
        assertEquals(new None(), parse("the (or)"));
        assertEquals(new None(), parse(" "));
    }

    // -- operators

    @Test
    void anAlternativeBindsWeakest() {
        assertEquals(or(and(A, B), and(C, D)), parse("a b | c d"));
        assertEquals(and(A, or(B, C)), parse("a (b|c)"));
        assertEquals(new Query.All(), parse("*"));
        assertEquals(new Query.All(), parse("(*)"));
    }

    @Test
    void aSignOrFieldAppliesToOnePart() {
        assertEquals(and(new Not(A), B), parse("-a b"));
        assertEquals(and(new Query.Optional(A), B), parse("~a b"));
        assertEquals(and(in("t", "a"), B), parse("@t:a b"));
        assertEquals(or(new Word(List.of("t", "u"), new Exact("a"), false), in("u", "b")), parse("@t|u:(a | @u:b)"));
        assertEquals(new Not(tags("t", new Exact("x"))), parse("(-@t:{x})"));
    }

    @Test
    void inDialect1WordsBelongTogetherFirst() {
        assertEquals(and(in("t", "a"), in("t", "b")), parsed(1, "@t:a b").filter());
        assertEquals(and(new Not(and(A, B)), phrase(null, 0, "c")), parsed(1, "-a b \"c\"").filter());
        assertEquals(and(or(and(A, B), phrase(null, 0, "c")), D), parsed(1, "a b | \"c\" d").filter());
        assertEquals(or(and(A, B), and(C, D)), parsed(1, "a b | c d").filter());
        Query x = tags("t", new Exact("x"));
        Query y = tags("t", new Exact("y"));
        assertEquals(and(or(A, x), or(y, B)), parsed(1, "(a)|@t:{x} @t:{y}|b").filter());
    }

    @Test
    void attributesBelongToThePartBeforeThem() {
        assertEquals(new Query.Weighted(new Phrase(null, List.of((Word) A, (Word) B), 1, true), 2.5),
                parse("(a b) => { $WEIGHT: 2.5; $slop: 1; $inorder: true; }"));
        assertEquals(and(A, new Query.Weighted(B, 3)), parse("a b=>{$weight:$w}", "w", "3"));
        assertEquals(phrase(null, 2, "a", "b"), parse("\"a b\"=>{$slop:2; $inorder:true}"));
        assertEquals("Invalid attribute color", error("a=>{$color: 1}"));
        assertEquals("Invalid value (x) for `slop`", error("a=>{$slop: x}"));
    }

    @Test
    void aCommandMayLimitAllWords() {
        WordOptions options = new WordOptions(_ -> false, true, List.of("t", "u"), 3, false, _ -> false);
        assertEquals(new Phrase(List.of("t", "u"), List.of(verbatim("a", "t", "u"), verbatim("b", "t", "u")), 3, false),
                QueryParser.parse("a b", Map.of(), 2, options).filter());
        assertEquals(verbatim("a", "u"), QueryParser.parse("@u|x:a", Map.of(), 2, options).filter());
        assertEquals(verbatim("a"), QueryParser.parse("@x:a", Map.of(), 2, options).filter());
    }

    private static Word verbatim(String text, String... fields) {
        return new Word(List.of(fields), new Exact(text), true);
    }

    // -- tags, numbers and places

    @Test
    void marksInTagsNeedNoBackslash() {
        assertEquals(tags("id", new Exact("user@x.org"), new Exact("a b")), parse("@id:{ user@x.org | a b }"));
        assertEquals(tags("m.id", new Exact("a-b"), new Exact("x|}")), parse("@m.id:{a\\-b|\"x|}\"}"));
        assertEquals(tags("t", new Prefix("re"), new Suffix("ed"), new Contains("e"), new Wildcard("R?d")),
                parse("@t:{re*|*ed|*e*|w'R?d'}"));
        assertEquals(tags("t", new Exact("a|b, *")), parse("@t:{$tag}", "tag", "a|b, *"));
    }

    @Test
    void aParenthesisExcludesTheEndOfARange() {
        assertEquals(range(1, true, 2, true), parse("@n:[1 2]"));
        assertEquals(range(1.5, false, INFINITY, false), parse("@n:[(1.5 (+inf]"));
        assertEquals(range(-5, true, -5, true), parse("@n:[-5]"));
        assertEquals(range(3, true, 1e3, true), parse("@n:[$from, 1e3]", "from", "3"));
    }

    @Test
    void numbersCanBeCompared() {
        assertEquals(range(5, true, 5, true), parse("@n==5"));
        assertEquals(or(range(Double.NEGATIVE_INFINITY, true, 5, false), range(5, false, Double.POSITIVE_INFINITY, true)),
            parse("@n != 5"));
        assertEquals(range(-5, false, INFINITY, true), parse("@n>-5"));
        assertEquals(and(range(-INFINITY, true, 5, true), A), parse("@n<=$x a", "x", "5"));
    }

    @Test
    void aCircleHasAUnit() {
        assertEquals(new GeoRadius("g", 2.5, 48, 5000), parse("@g:[2.5 48 5 km]"));
        assertEquals("Invalid GeoFilter unit", error("@g:[2.5 48 5 feet]"));
        assertEquals("Invalid GeoFilter lat/lon", error("@g:[200 48 5 m]"));
        assertEquals("Invalid GeoFilter radius", error("@g:[2 48 -5 m]"));
    }

    @Test
    void aMissingFieldCanBeFound() {
        assertEquals(and(new Missing("t"), A), parse("ismissing(@t) a"));
        assertEquals(word("ismissing"), parse("ismissing"));
    }

    // -- vectors

    @Test
    void theNearestAreChosenAmongTheMatches() {
        ParsedQuery query = parsed(2, "(@t:{x} a)=>[KNN $k @v $blob EF_RUNTIME 50 AS d]", "k", "3", "blob", "1234");
        assertEquals(and(tags("t", new Exact("x")), A), query.filter());
        Nearest nearest = requireNonNull(query.nearest());
        assertEquals(3, nearest.count());
        assertEquals("1234", nearest.vector());
        assertEquals("d", nearest.distanceName());
        assertEquals(Map.of("ef_runtime", "50"), nearest.options().algorithm());
    }

    @Test
    void aDistanceHasTheNameOfItsFieldOrOneOfTheQuery() {
        assertEquals("__v_score", name(" * => [ KNN 3 @v $b ]"));
        assertEquals("dist", name("(*)=>[KNN 3 @v $b]=>{$yield_distance_as: dist}"));
        Query range = parse("(@v:[VECTOR_RANGE 0.5 $b]=>{$YIELD_DISTANCE_AS: dist; $epsilon: 0.5})", "b", "1234");
        Query.VectorRange within = assertInstanceOf(Query.VectorRange.class, range);
        assertEquals(new VectorOptions("dist", Map.of("epsilon", "0.5")), within.options());
        assertEquals(0.5, within.radius());
    }

    private static String name(String query) {
        return requireNonNull(parsed(2, query, "b", "1234").nearest()).distanceName();
    }

    // -- errors

    @Test
    void aSyntaxErrorNamesItsPlace() {
        assertEquals("Syntax error at offset 5 near hello", error("hello;"));
        assertEquals("Syntax error at offset 5 near hello", error("hello)world"));
        assertEquals("Syntax error at offset 3 near a", error("(a "));
        assertEquals("Syntax error at offset 1 near ", error("()"));
        assertEquals("Syntax error at offset 4 near t", error("@t:{}"));
        assertEquals("Syntax error at offset 4 near a", error("@n:[a b]"));
        assertEquals("Syntax error at offset 1 near >[", assertThrows(CommandException.class, () -> parsed(1, "*=>[KNN 3 @v $b]")).text());
    }

    @Test
    void aParameterMustExist() {
        assertEquals("No such parameter `x`", error("@t:$x", "y", "1"));
        assertEquals("Invalid numeric value (abc) for parameter `x`", error("@n:[$x 2]", "x", "abc"));
        assertEquals(and(A, B), parse("$x", "x", "a -b"));
    }

    @Test
    void aQueryHasLimits() {
        assertEquals("Query is nested deeper than 256 levels", error("(".repeat(100_000)));
        assertEquals("Query is nested deeper than 256 levels", error("-".repeat(100_000)));
        assertEquals("Query has more than 65536 words", error("a ".repeat(100_000)));
        assertEquals("Query is longer than 1048576 bytes", error("a".repeat(2_000_000)));
        assertInstanceOf(Word.class, parse("(".repeat(250) + "a" + ")".repeat(250)));
    }

    @Test
    @Tag("seeded")
    @Tag("system")
    void anyTextIsAQueryOrHasAnError() {
        long seed = Seeds.first();
        Random random = new Random(seed);
        List<String> pieces = List.of("a", "the", "1", "-", "~", "(", ")", "|", "*", "@t", ":", "{", "}", "[", "]", "\"", "%", "$p",
                "=>", "w'", "'", ";", ",", "\\", " ", "KNN", "VECTOR_RANGE", "$weight", "ismissing(", "==", ">=", "inf", "km",
                "\u00C3", "\0");
        int valid = 0;
        for (int i = 0; i < 100_000; i++) {
            StringBuilder query = new StringBuilder();
            for (int length = random.nextInt(12); length > 0; length--) {
                query.append(pieces.get(random.nextInt(pieces.size())));
            }
            int dialect = 1 + random.nextInt(4);
            try {
                parsed(dialect, query.toString(), "p", "2");
                valid++;
            } catch (CommandException e) {
                assertFalse(e.text().isEmpty());
            } catch (RuntimeException e) {
                throw new AssertionError("dialect " + dialect + ": " + query + ", seed " + seed, e);
            }
        }
        assertTrue(valid > 1000, "valid queries: " + valid);
    }

    @Test
    void theWordsOfParametersCountForTheLimit() {
        Map<String, String> parameters = Map.of("p", "a ".repeat(QueryText.WORDS_MAX / 4));
        WordOptions options = PlainWords.without(STOP_WORDS::contains);
        assertInstanceOf(And.class, QueryParser.parse("$p $p $p", parameters, 2, options).filter());
        assertEquals("Query has more than 65536 words",
                assertThrows(CommandException.class, () -> QueryParser.parse("$p $p $p $p", parameters, 2, options)).text());
    }
}
