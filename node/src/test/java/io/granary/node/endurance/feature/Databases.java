package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** A key of the same name has another value in each database, and all of them move with the slot: docs/features/databases.md. */
final class Databases implements Feature {

    private static final String KEY = "of-each-database";
    private static final String TWIN = "{" + KEY + "}:twin";
    private static final int DATABASES = 3;

    private final List<Progress> values = IntStream.range(0, DATABASES).mapToObj(i -> new Progress("the key of database " + i)).toList();

    @Override
    public List<String> directives() {
        return List.of("--cluster-databases", Integer.toString(DATABASES));
    }

    @Override
    public List<Worker> workers() {
        return IntStream.range(0, DATABASES).<Worker>mapToObj(database -> client -> write(client, database)).toList();
    }

    private void write(ClusterClient client, int database) throws IOException {
        Progress value = values.get(database);
        String text = database + ":" + value.next();
        client.transaction(database, KEY, new String[] {"SET", KEY, text}, new String[] {"RPUSH", TWIN, text},
                new String[] {"LTRIM", TWIN, "-3", "-1"});
        value.confirm();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (int database = 0; database < DATABASES; database++) {
            Frame value = client.ask(database, "GET", KEY);
            Frame twin = client.ask(database, "LINDEX", TWIN, "-1");
            assertThat(twin).as("a part of a transaction in database %d", database).isEqualTo(value);
            String text = value instanceof Frame.Null ? database + ":0" : value.text();
            assertThat(text).startsWith(database + ":");
            values.get(database).check(Long.parseLong(text.substring(2)));
        }
    }
}
