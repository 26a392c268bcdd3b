package io.granary.node.acl;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A user who owns all names with its prefix, and its data of each type. All tenants have keys in the same slot.
 *
 * @param text is in each value, and in the names that another tenant does not know
 * @param number is in each value that has no text
 */
record Tenant(String name, String text, String number) {

    static final String TAG = "{t}";

    /** The channels of all keyspace notifications. */
    static final String NOTIFICATIONS = "__*key*@*";

    /** Each key has the name of its group of commands, as {@code RequestsFromSyntax} expects. */
    private static final List<String> KEYS = List.of(
            "SET ~string TEXT", "SETBIT ~bitmap 7 1", "PFADD ~hyperloglog TEXT", "SET ~generic TEXT EX 100000", "SET ~TEXT TEXT",
            "BLESS SET ~TEXT NO-EVICT", "HSET ~hash a TEXT b TEXT n NUMBER", "HSET ~doc:TEXT a TEXT b TEXT n NUMBER v 12345678",
            "RPUSH ~list a b TEXT", "SADD ~set a TEXT", "ZADD ~sorted_set 1 a NUMBER TEXT", "GEOADD ~geo 13.36 38.11 a 13.4 38.1 TEXT",
            "XADD ~stream 1-1 a TEXT", "XGROUP CREATE ~stream a 0", "XREADGROUP GROUP a TEXT STREAMS ~stream >",
            "JSON.SET ~json $ {\"a\":NUMBER,\"b\":[\"TEXT\"],\"c\":{\"d\":\"TEXT\"}}", "BF.ADD ~bloom TEXT", "CF.ADD ~cuckoo TEXT",
            "CMS.INITBYDIM ~cms 3 2", "CMS.INCRBY ~cms TEXT 1", "TOPK.RESERVE ~topk 2", "TOPK.ADD ~topk TEXT", "TDIGEST.CREATE ~tdigest",
            "TDIGEST.ADD ~tdigest NUMBER", "TS.ADD ~timeseries 1 NUMBER LABELS a b TEXT TEXT owner TEXT", "ARSET ~array 0 a TEXT",
            "VADD ~vector_set VALUES 2 1 0 TEXT", "PHSET ~pathhash a FIELDS 1 a TEXT", "FT.SUGADD ~search TEXT 1");

    private static final List<String> OBJECTS = List.of(
            "FT.CREATE ~index PREFIX 1 ~doc: SCHEMA a TAG SORTABLE b TEXT! n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2",
            "FT.CREATE ~TEXT-index PREFIX 1 ~doc: SCHEMA TEXT TAG", "FT.ALIASADD ~alias ~index", "FT.ALIASADD ~TEXT-alias ~index",
            "FT.SYNUPDATE ~index TEXT TEXT a", "FT.DICTADD ~dictionary TEXT",
            // without a hash tag, they belong to the whole cluster
            "FT.CREATE NAME:index PREFIX 1 NAME: SCHEMA a TAG SORTABLE b TEXT! n NUMERIC"
                    + " v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2",
            "FT.CREATE NAME:TEXT-index PREFIX 1 NAME: SCHEMA TEXT TAG", "FT.ALIASADD NAME:alias NAME:index",
            "FT.ALIASADD NAME:TEXT-alias NAME:index", "FT.SYNUPDATE NAME:index TEXT TEXT a", "FT.DICTADD NAME:dictionary TEXT",
            "FUNCTION LOAD REPLACE #!lua\tname=NAME\nredis.register_function('NAME_TEXT',function()return'TEXT'end)",
            "SCRIPT LOAD return'TEXT'");

    /** The rules allow each command, so that only the key and channel patterns protect other tenants. */
    String[] rules() {
        return new String[] {"ACL", "SETUSER", name, "on", ">pw", "~" + name + ":*", "&" + name + ":*", "&" + NOTIFICATIONS, "+@all"};
    }

    Connection login(int port) {
        Connection client = Connection.raw(port);
        client.ask("AUTH", name, "pw");
        return client;
    }

    String prefix() {
        return name + ":" + TAG;
    }

    /** The words of a request, in which {@code ~} is the prefix, and NAME, TEXT and NUMBER are those of this tenant. */
    List<String> words(String request) {
        String line = request.replace("~", prefix()).replace("NAME_", name + "_").replaceAll("\\bNAME\\b", name)
                .replaceAll("TEXT(?!!)", text).replace("TEXT!", "TEXT").replace("NUMBER", number);
        return Stream.of(line.split(" ")).map(word -> word.equals("\"\"") ? "" : word).toList();
    }

    List<Frame> askAll(Connection client, Stream<String> requests) {
        return client.askAll(requests.map(
                request -> words(request).stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList()).toList());
    }

    /** The names of the keys, with {@code ~} for the prefix. */
    static Stream<String> keys() {
        return Pattern.compile("~\\S+").matcher(String.join(" ", KEYS)).results().map(match -> match.group()).distinct();
    }

    /** Creates the data, or creates it again. Returns the errors. */
    List<Frame> create(Connection client) {
        askAll(client, keys().map(key -> "DEL " + key));
        return askAll(client, Stream.concat(KEYS.stream(), OBJECTS.stream())).stream().filter(Frame::isError).toList();
    }

    /** All that the tenant owns, as an operator sees it. */
    List<Frame> state(Connection operator) {
        return askAll(operator, Stream.concat(
                keys().flatMap(key -> Stream.of("DUMP " + key, "PEXPIRETIME " + key, "BLESS GET " + key)),
                Stream.of("FT.SEARCH ~alias *", "FT.SEARCH ~TEXT-alias *", "FT.SEARCH ~TEXT-index *", "FT.SYNDUMP ~index",
                        "FT.ALIASLIST ~index", "FT.TAGVALS ~index x", "FT.DICTDUMP ~dictionary", "FUNCTION LIST LIBRARYNAME NAME WITHCODE",
                        "FT.SEARCH NAME:alias @a:{none}", "FT.SEARCH NAME:TEXT-alias @a:{none}",
                        "FT.SEARCH NAME:TEXT-index @TEXT:{none}", "FT.SYNDUMP NAME:index", "FT.ALIASLIST NAME:index",
                        "FT.TAGVALS NAME:index x", "FT.DICTDUMP NAME:dictionary",
                        "KEYS " + name + ":*", "ACL GETUSER NAME", "PUBSUB NUMSUB ~TEXT")));
    }
}
