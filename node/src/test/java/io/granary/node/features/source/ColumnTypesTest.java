package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.sources.Backend;
import io.granary.sources.Backends;
import io.granary.sources.Change;
import io.granary.sources.Outcome;
import io.granary.sources.Row;
import io.granary.sources.SourceDefinition;
import io.granary.sources.SourceKey;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The values of all types of columns: they are loaded as the table has them, and written back unchanged. */
@Tag("system")
final class ColumnTypesTest {

    /** The driver of PostgreSQL changes the format of a statement's results when it has run so often. */
    private static final int LOADS = 12;

    /** A type, a value in SQL, and its text in Granary. Bytes above 127 are those of ISO 8859-1. */
    private static final List<List<String>> POSTGRESQL = List.of(
            List.of("smallint", "-7", "-7"), List.of("integer", "25", "25"),
            List.of("bigint", "9223372036854775807", "9223372036854775807"), List.of("numeric", "0.00000001", "0.00000001"),
            List.of("numeric(10,2)", "25", "25.00"), List.of("numeric", "'NaN'", "NaN"), List.of("real", "0.1", "0.1"),
            List.of("double precision", "25", "25"), List.of("double precision", "1e20", "1e+20"), List.of("boolean", "true", "t"),
            List.of("char(5)", "'ab'", "ab   "), List.of("varchar(20)", "'x''y\\'", "x'y\\"), List.of("text", "'größe😀'", utf8("größe😀")),
            List.of("bytea", "'\\x8000ff27'", "\u0080\0\u00ff'"), List.of("bit(1)", "B'1'", "1"),
            List.of("bit(8)", "B'00110001'", "00110001"), List.of("varbit", "B'101'", "101"), List.of("date", "'2024-02-29'", "2024-02-29"),
            List.of("time", "'10:11:12.5'", "10:11:12.5"), List.of("timestamp", "'2024-02-29 10:11:12.12'", "2024-02-29 10:11:12.12"),
            List.of("timetz", "'10:11:12+02'", "10:11:12+02"), List.of("interval", "'1 day 02:03:04'", "1 day 02:03:04"),
            List.of("json", "'{\"a\": 1.0}'", "{\"a\": 1.0}"), List.of("jsonb", "'{\"a\":1}'", "{\"a\": 1}"),
            List.of("xml", "'<a/>'", "<a/>"),
            List.of("uuid", "'8d1c6b5e-2f0b-4f0e-9d7a-0123456789ab'", "8d1c6b5e-2f0b-4f0e-9d7a-0123456789ab"),
            List.of("integer[]", "'{1,2}'", "{1,2}"), List.of("text[]", "'{a,\"b c\"}'", "{a,\"b c\"}"),
            List.of("int4range", "'[1,5)'", "[1,5)"), List.of("inet", "'127.0.0.1/8'", "127.0.0.1/8"),
            List.of("cidr", "'10.0.0.0/8'", "10.0.0.0/8"), List.of("macaddr", "'08:00:2b:01:02:03'", "08:00:2b:01:02:03"),
            List.of("point", "'(1,2)'", "(1,2)"), List.of("polygon", "'((0,0),(1,0),(0,1))'", "((0,0),(1,0),(0,1))"),
            List.of("circle", "'<(0,0),1>'", "<(0,0),1>"), List.of("tsvector", "'a b'", "'a' 'b'"), List.of("money", "12.5", "$12.50"),
            List.of("oid", "5", "5"), List.of("name", "'n'", "n"), List.of("mood", "'good'", "good"), List.of("positive", "5", "5"));

    private static final List<List<String>> MYSQL = List.of(
            List.of("tinyint", "-5", "-5"), List.of("boolean", "true", "1"), List.of("tinyint(1)", "2", "2"),
            List.of("smallint", "-7", "-7"), List.of("mediumint unsigned", "9", "9"), List.of("int", "25", "25"),
            List.of("bigint unsigned", "18446744073709551615", "18446744073709551615"),
            List.of("decimal(20,8)", "0.00000001", "0.00000001"), List.of("decimal(10,2)", "25", "25.00"), List.of("float", "0.1", "0.1"),
            List.of("float", "25", "25"), List.of("double", "25", "25"), List.of("double", "1e10", "10000000000"),
            List.of("double", "1e20", "1e20"), List.of("bit(1)", "1", "1"), List.of("bit(8)", "49", "49"),
            List.of("bit(64)", "18446744073709551615", "18446744073709551615"), List.of("char(5)", "'ab'", "ab"),
            List.of("varchar(20)", "'x''y\\\\'", "x'y\\"), List.of("text", "'größe😀'", utf8("größe😀")),
            List.of("varchar(20) character set latin1", "'größe'", utf8("größe")), List.of("binary(4)", "x'00ff'", "\0\u00ff\0\0"),
            List.of("varbinary(20)", "x'8000ff27'", "\u0080\0\u00ff'"), List.of("longblob", "x'8004955c'", "\u0080\u0004\u0095\\"),
            List.of("blob", "'größe😀'", utf8("größe😀")), List.of("enum('a','b')", "'b'", "b"), List.of("set('x','y','z')", "'x,z'", "x,z"),
            List.of("date", "'2024-02-29'", "2024-02-29"), List.of("datetime", "'2024-02-29 10:11:12'", "2024-02-29 10:11:12"),
            List.of("datetime(6)", "'2024-02-29 10:11:12.12'", "2024-02-29 10:11:12.120000"),
            List.of("timestamp null", "'2024-07-01 10:11:12'", "2024-07-01 10:11:12"), List.of("time", "'-30:01:02'", "-30:01:02"),
            List.of("year", "2024", "2024"), List.of("json", "'{\"a\": 1.0}'", "{\"a\": 1.0}"),
            List.of("point", "ST_GeomFromText('POINT(1 2)')", "\0\0\0\0\1\1\0\0\0\0\0\0\0\0\0\u00f0?\0\0\0\0\0\0\0@"));

    private static String utf8(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    private static String printable(String text) {
        return text.chars().mapToObj(c -> c >= ' ' && c <= '~' ? Character.toString(c) : "<%02x>".formatted(c))
                .collect(Collectors.joining());
    }

    @Test
    @Tag("soak")
    void valuesOfMySqlKeepTheirText() throws Exception {
        valuesKeepTheirText(Product.MYSQL);
    }

    @ParameterizedTest
    @EnumSource(names = "MYSQL", mode = EnumSource.Mode.EXCLUDE)
    void valuesKeepTheirText(Product product) throws Exception {
        DatabaseServer server = product.server();
        List<List<String>> types = product.isPostgres() ? POSTGRESQL : MYSQL;
        List<String> columns = new ArrayList<>();
        List<String> names = new ArrayList<>();
        Map<String, String> expected = new LinkedHashMap<>();
        for (int i = 0; i < types.size(); i++) {
            columns.add("c" + i + " " + types.get(i).getFirst());
            names.add("{c" + i + "}");
            expected.put("c" + i + " " + types.get(i).getFirst(), printable(types.get(i).get(2)));
        }
        if (product.isPostgres()) {
            server.execute("""
                    drop table if exists types;
                    drop type if exists mood;
                    drop domain if exists positive;
                    create type mood as enum ('good', 'bad');
                    create domain positive as integer check (value > 0)""");
        }
        server.execute("drop table if exists types;\ncreate table types (id int primary key, " + String.join(", ", columns) + ");\n"
                + "insert into types values (1, " + String.join(", ", types.stream().map(type -> type.get(1)).toList()) + ")");
        SourceDefinition source = SourceDefinition.of(List.of(
                "types", "type:*", product.url(server.port()), "type", "hash", "user", DatabaseServer.USER, "password",
                DatabaseServer.PASSWORD, "max-loads", "1", "timeout", "30", "write", "behind", "load", "select * from types where id = {1}",
                "save", "insert into types values ({1}, " + String.join(", ", names) + ")", "delete", "delete from types where id = {1}"),
                Map.of());
        try (Backend backend = Backends.open(source, Path.of("none"))) {
            Map<String, byte[]> loaded = load(backend, "1");
            for (int i = 0; i < LOADS; i++) {
                assertThat(texts(load(backend, "1"), types)).isEqualTo(expected);
            }
            assertThat(backend.write(
                    List.of(new Change(key("2"), 1, new Row.Fields(loaded)), new Change(key("3"), 1, new Row.Fields(Map.of())))))
                    .containsOnly(new Outcome.Written());
            assertThat(texts(load(backend, "2"), types)).isEqualTo(expected);
            assertThat(load(backend, "3")).containsOnlyKeys("id");
        }
    }

    private static SourceKey key(String id) {
        return new SourceKey(("type:" + id).getBytes(StandardCharsets.US_ASCII), List.of(id.getBytes(StandardCharsets.US_ASCII)));
    }

    private static Map<String, byte[]> load(Backend backend, String id) throws Exception {
        Row row = backend.load(key(id));
        assertThat(row).isInstanceOf(Row.Fields.class);
        return ((Row.Fields) row).values();
    }

    /** The values with the types of their columns, without the ID. */
    private static Map<String, String> texts(Map<String, byte[]> row, List<List<String>> types) {
        Map<String, String> texts = new LinkedHashMap<>();
        row.forEach((name, value) -> {
            if (!name.equals("id")) {
                texts.put(name + " " + types.get(Integer.parseInt(name.substring(1))).getFirst(),
                        printable(new String(value, StandardCharsets.ISO_8859_1)));
            }
        });
        return texts;
    }
}
