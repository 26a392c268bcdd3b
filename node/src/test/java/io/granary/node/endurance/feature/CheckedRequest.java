package io.granary.node.endurance.feature;

import io.granary.node.endurance.history.Action;
import io.granary.resp.Frame;
import java.util.List;
import java.util.function.Function;

/**
 * A command or a transaction, and what it means in a history.
 *
 * @param key the key of the history, which is also a key in the slot of the commands
 * @param intent what the request does if it runs and no reply tells more
 * @param result what it has done, from its last reply
 */
record CheckedRequest(String key, List<List<String>> commands, Action intent, Function<Frame, Action> result) {

    private static final String COMPARE_AND_SET = "local old = redis.call('GET', KEYS[1]) "
            + "if (old or '') == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end return old";

    // ---- a string

    static CheckedRequest get(String key) {
        return reading(key, List.of(List.of("GET", key)), CheckedRequest::value);
    }

    /** A write that changes nothing. */
    static CheckedRequest getEx(String key) {
        return reading(key, List.of(List.of("GETEX", key)), CheckedRequest::value);
    }

    static CheckedRequest set(String key, String value) {
        return new CheckedRequest(key, List.of(List.of("SET", key, value)), new Action.Write(value), _ -> new Action.Write(value));
    }

    static CheckedRequest getAndSet(String key, String value) {
        return new CheckedRequest(
                key, List.of(List.of("SET", key, value, "GET")), new Action.Write(value), reply -> new Action.Swap(value(reply), value));
    }

    /** Uses NX if no value is expected. */
    static CheckedRequest compareAndSet(String key, String expected, String value) {
        return swapping(key, List.of(setIf(key, expected, value)), expected, value, CheckedRequest::value);
    }

    static CheckedRequest compareAndSetInScript(String key, String expected, String value) {
        return swapping(key, List.of(List.of("EVAL", COMPARE_AND_SET, "1", key, expected, value)), expected, value, CheckedRequest::value);
    }

    private static List<String> setIf(String key, String expected, String value) {
        return expected.equals(Action.NO_VALUE) ? List.of("SET", key, value, "NX", "GET")
                : List.of("SET", key, value, "IFEQ", expected, "GET");
    }

    private static CheckedRequest reading(String key, List<List<String>> commands, Function<Frame, String> found) {
        return new CheckedRequest(key, commands, new Action.Read(Action.NO_VALUE), reply -> new Action.Read(found.apply(reply)));
    }

    private static CheckedRequest swapping(
            String key, List<List<String>> commands, String expected, String value, Function<Frame, String> found) {
        Action swap = new Action.Swap(expected, value);
        return new CheckedRequest(key, commands, swap,
                reply -> found.apply(reply).equals(expected) ? swap : new Action.Read(found.apply(reply)));
    }

    private static String value(Frame reply) {
        return reply instanceof Frame.Null ? Action.NO_VALUE : reply.text();
    }

    // ---- two strings that transactions keep equal, so they are one register

    static CheckedRequest setPair(String key, String value) {
        return new CheckedRequest(key, transaction(List.of("SET", key, value), List.of("SET", twin(key), value)), new Action.Write(value),
                _ -> new Action.Write(value));
    }

    static CheckedRequest compareAndSetPair(String key, String expected, String value) {
        return swapping(key, transaction(setIf(key, expected, value), setIf(twin(key), expected, value)), expected, value,
                CheckedRequest::valueOfPair);
    }

    static CheckedRequest getPair(String key) {
        return reading(key, transaction(List.of("GET", key), List.of("GET", twin(key))), CheckedRequest::valueOfPair);
    }

    static CheckedRequest getTwin(String key) {
        return reading(key, List.of(List.of("GET", twin(key))), CheckedRequest::value);
    }

    private static String twin(String key) {
        return key + ":twin";
    }

    private static List<List<String>> transaction(List<String> first, List<String> second) {
        return List.of(List.of("MULTI"), first, second, List.of("EXEC"));
    }

    /** Two different values make one that no client has written. */
    private static String valueOfPair(Frame reply) {
        return String.join(" and ", reply.items().stream().map(CheckedRequest::value).distinct().toList());
    }

    // ---- a counter

    /** @param name a unique name for this increment */
    static CheckedRequest increment(String key, String name) {
        return appending(key, List.of("INCR", key), name);
    }

    /** The reply also has the CLUSTER INFO of the node. */
    static CheckedRequest incrementWithInfo(String key) {
        return new CheckedRequest(key, transaction(List.of("INCR", key), List.of("CLUSTER", "INFO")), new Action.Append("", 0),
                reply -> new Action.Append("", number(reply.items().getFirst())));
    }

    /** A write that leaves the number as it is. */
    static CheckedRequest addZero(String key) {
        return measuring(key, List.of("INCRBY", key, "0"));
    }

    static CheckedRequest count(String key) {
        return measuring(key, List.of("GET", key));
    }

    // ---- a list

    static CheckedRequest push(String key, String element) {
        return appending(key, List.of("RPUSH", key, element), element);
    }

    static CheckedRequest length(String key) {
        return measuring(key, List.of("LLEN", key));
    }

    static CheckedRequest elements(String key) {
        return new CheckedRequest(key, List.of(List.of("LRANGE", key, "0", "-1")), new Action.ReadElements(List.of()),
                reply -> new Action.ReadElements(reply.items().stream().map(Frame::text).toList()));
    }

    private static CheckedRequest appending(String key, List<String> command, String element) {
        return new CheckedRequest(key, List.of(command), new Action.Append(element, 0), reply -> new Action.Append(element, number(reply)));
    }

    private static CheckedRequest measuring(String key, List<String> command) {
        return new CheckedRequest(key, List.of(command), new Action.ReadLength(0), reply -> new Action.ReadLength(number(reply)));
    }

    private static long number(Frame reply) {
        return reply instanceof Frame.Null ? 0 : Long.parseLong(reply.text());
    }
}
