package io.granary.slots.transcript;

import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Requests at random on sorted sets and the positions in them, the same ones from the same seed. The scores are numbers that all
 * versions of Redis write alike.
 */
final class RandomSortedSetCommands {

    private static final List<String> SCORES =
            List.of("0", "1", "2", "3", "3", "-1", "2.5", "-0.5", "1e3", "inf", "-inf", "1e30", "123456789", "0x10");
    private static final List<String> MEMBERS =
            List.of("a", "b", "c", "d", "e", "aa", "ab", "1", "12", "-5", "\"\"", "\"\\xff\"", "f", "g", "h", "i", "j", "k");
    private static final List<String> BAD = List.of("x", "\"\"", "1x", "nan", "1e999");
    private static final List<String> UNITS = List.of("m", "km", "ft", "mi");

    private final Random random;
    private int longitudes;

    RandomSortedSetCommands(long seed) {
        random = new Random(seed);
    }

    List<String> next(int count) {
        return IntStream.range(0, count).mapToObj(_ -> next()).toList();
    }

    private String next() {
        return switch (random.nextInt(37)) {
            case 0, 1, 2, 3, 4 -> "ZADD " + key() + addOptions() + pairs(1 + random.nextInt(4));
            case 5 -> "ZINCRBY " + key() + " " + score() + " " + member();
            case 6 -> "ZREM " + key() + " " + member() + " " + member();
            case 7 -> oneOf("ZSCORE ", "ZRANK ", "ZREVRANK ") + key() + " " + member();
            case 8 -> "ZMSCORE " + key() + " " + member() + " " + member();
            case 9 -> "ZCARD " + key();
            case 10 -> "ZRANGE " + key() + " " + index() + " " + index() + oneOf("", " REV") + oneOf("", " WITHSCORES");
            case 11 -> "ZRANGE " + key() + scores() + " BYSCORE" + oneOf("", " REV") + limit() + oneOf("", " WITHSCORES");
            case 12 -> "ZRANGEBYSCORE " + key() + scores() + limit();
            case 13 -> "ZREVRANGEBYSCORE " + key() + scores() + oneOf("", " WITHSCORES") + limit();
            case 14 -> "ZCOUNT " + key() + scores();
            case 15 -> "ZREMRANGEBYRANK " + key() + " " + index() + " " + index();
            case 16 -> "ZREMRANGEBYSCORE " + key() + scores();
            case 17 -> oneOf("ZPOPMIN ", "ZPOPMAX ") + key() + oneOf("", "", " 2", " 0", " 100");
            case 18 -> "ZMPOP 2 " + key() + " " + key() + oneOf(" MIN", " MAX") + oneOf("", " COUNT 3");
            case 19 -> "ZRANGESTORE " + key() + " " + key() + " " + index() + " " + index() + oneOf("", " REV");
            case 20 -> "ZRANGESTORE " + key() + " " + key() + scores() + " BYSCORE" + limit();
            case 21, 22 -> oneOf("ZUNION ", "ZINTER ", "ZUNIONSTORE " + key() + " ", "ZINTERSTORE " + key() + " ")
                    + "2 " + key() + " " + key() + oneOf("", " WEIGHTS 2 -1") + oneOf("", " AGGREGATE MIN", " AGGREGATE MAX");
            case 23 -> oneOf("ZDIFF ", "ZDIFFSTORE " + key() + " ", "ZINTERCARD ") + "2 " + key() + " " + key();
            case 24 -> sameScores();
            case 25 -> "SADD e " + random.nextInt(3) + " " + random.nextInt(20);
            case 26 -> oneOf("DEL ", "TYPE ", "OBJECT ENCODING ") + key();
            case 27 -> oneOf("RENAME ", "COPY ") + key() + " " + key();
            case 28, 29, 30 -> "GEOADD d " + position() + " " + member() + " " + position() + " " + member();
            case 31 -> "GEOSEARCH d " + centre() + area() + oneOf("", " ASC", " DESC", " COUNT 2 ANY")
                    + oneOf("", " WITHDIST", " WITHHASH WITHCOORD");
            case 32 -> "GEOSEARCHSTORE " + key() + " d " + centre() + area();
            case 33, 34, 35 -> nearest();
            default -> oneOf("GEODIST d " + member() + " " + member() + " " + oneOf(UNITS), "GEOPOS d " + member(),
                    "GEOHASH d " + member());
        };
    }

    private String key() {
        return oneOf("a", "b", "c", "d", "e");
    }

    private String member() {
        return oneOf(MEMBERS);
    }

    private String score() {
        return random.nextInt(30) == 0 ? oneOf(BAD) : oneOf(SCORES);
    }

    private String pairs(int count) {
        return IntStream.range(0, count).mapToObj(_ -> " " + score() + " " + member()).collect(Collectors.joining());
    }

    private String addOptions() {
        return oneOf("", "", "", " NX", " XX", " GT", " LT", " CH", " GT CH", " XX LT CH", " INCR", " NX XX");
    }

    private String index() {
        return Integer.toString(random.nextInt(-8, 9));
    }

    private String scores() {
        return " " + oneOf("", "(") + score() + " " + oneOf("", "(") + score();
    }

    private String limit() {
        return oneOf("", "", " LIMIT 0 2", " LIMIT 1 3", " LIMIT 2 -1", " LIMIT 100 1", " LIMIT 1 0");
    }

    /** Ranges of members are defined where all have the same score. */
    private String sameScores() {
        String bounds = " " + oneOf("-", "[" + random.nextInt(3), "(a", "[aa", "(c") + " " + oneOf("+", "[b", "(e", "[ab", "(1");
        return oneOf("DEL lex", "ZADD lex" + IntStream.range(0, 3).mapToObj(_ -> " 7 " + member()).collect(Collectors.joining()),
                "ZRANGEBYLEX lex" + bounds + limit(), "ZLEXCOUNT lex" + bounds, "ZREMRANGEBYLEX lex" + bounds,
                "ZRANGE lex + - BYLEX REV" + limit());
    }

    /** With COUNT, Redis sorts members at the same distance in no defined order. So no two members of this key have the same longitude. */
    private String nearest() {
        String added = IntStream.range(0, 3)
                .mapToObj(_ -> " " + (13 + longitudes++ / 100.0) + " " + (38 + random.nextInt(1000) / 1000.0) + " " + member())
                .collect(Collectors.joining());
        String search = " places " + centre() + area() + oneOf("", " DESC") + " COUNT 3";
        return oneOf("GEOADD places" + added, "GEOADD places" + added, "GEOSEARCH" + search + oneOf("", " WITHDIST"),
                "GEOSEARCHSTORE " + key() + search);
    }

    /** Some are near each other, some at the edges of the map. */
    private String position() {
        return switch (random.nextInt(8)) {
            case 0 -> oneOf("180 0", "-180 85", "179.9 -85.05", "0 0", "-179.99 10");
            case 1, 2, 3 -> (13 + random.nextInt(1000) / 1000.0) + " " + (38 + random.nextInt(1000) / 1000.0);
            default -> random.nextInt(-179, 180) + ".5 " + random.nextInt(-84, 85) + ".25";
        };
    }

    private String centre() {
        return random.nextBoolean() ? "FROMLONLAT " + position() : "FROMMEMBER " + member();
    }

    private String area() {
        String size = oneOf("0", "1", "10", "100", "500", "3000", "20000");
        return random.nextBoolean()
                ? " BYRADIUS " + size + " " + oneOf(UNITS)
                : " BYBOX " + size + " " + oneOf("100", "2000", "10000") + " " + oneOf(UNITS);
    }

    private String oneOf(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
