package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * An example of docs/features/read-through-write-behind.md.
 *
 * @param table the statements that create the table
 * @param directive the lines of the configuration
 * @param session commands as in redis-cli, and their replies
 */
record SourceExample(String table, String directive, List<String> session) {

    private static final String PROMPT = "$ redis-cli -c -p 7001 ";

    /** The example with a database of this name. The page shows the commands only for PostgreSQL. */
    static SourceExample of(String database) throws IOException {
        String page = Files.readString(
                Path.of(System.getProperty("basedir", ".")).resolve("../docs/features/read-through-write-behind.md"));
        String first = section(page, "## Example with PostgreSQL\n");
        boolean isFirst = first.contains(database);
        String section = isFirst ? first : section(page, "## MariaDB and MySQL\n");
        assertThat(section).contains(database);
        String session = block(first, "console\n" + PROMPT);
        return new SourceExample(block(section, "sql\n"), block(section, "\nsource "),
                (isFirst ? session : session.replace("\"25\"", "\"25.00\"")).replace(PROMPT, "> ").lines().toList());
    }

    private static String section(String page, String title) {
        int begin = page.indexOf(title);
        assertThat(begin).as(title).isPositive();
        return page.substring(begin, page.indexOf("\n## ", begin));
    }

    /** The block of the section that begins with this language and text. */
    private static String block(String section, String start) {
        int begin = section.indexOf("```" + start);
        assertThat(begin).as(start).isPositive();
        return section.substring(section.indexOf('\n', begin) + 1, section.indexOf("```", begin + 1)).strip();
    }

    /** The lines of the configuration for a server with another address and password. */
    String[] directive(String url) {
        return directive.replaceAll("jdbc:\\S+", url).replace("user shop password ${SHOP_PASSWORD}",
                "user " + DatabaseServer.USER + " password " + DatabaseServer.PASSWORD + " timeout 6").split("\n");
    }

    /** Sends the commands, and compares the replies. */
    void play(Connection client) {
        List<String> replies = new ArrayList<>();
        for (String line : session) {
            if (line.startsWith("> ")) {
                replies.add(line);
                Frame reply = client.request(line.substring(2).split(" ")).frame();
                if (reply instanceof Frame.Array(List<Frame> items)) {
                    items.forEach(item -> replies.add(replies.size() - replies.lastIndexOf(line) + ") \"" + item.text() + "\""));
                } else {
                    replies.add("(integer) " + reply.text());
                }
            }
        }
        assertThat(replies).isEqualTo(session);
    }
}
