package io.granary.tools.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the manual has its readers do, in order: files to write and commands with what they print.
 *
 * <p>A comment {@code story: name} in a page begins one, or continues one of an earlier page. In its {@code console} blocks
 * lines that begin with a dollar are commands, and a command goes on behind a backslash at the end of a line; the lines below
 * it are what is printed, where three dots stand for anything, and alone on a line for any lines. A block under a comment
 * {@code file: name} is the content of that file. A comment {@code event: name} says what happens to the reader, such as a failure.
 * At a comment {@code page: name}, the reader follows that page, and then returns.
 */
record Story(String name, List<Step> steps) {

    private static final Pattern MARK = Pattern.compile("<!-- (story|file|event|page): (\\S+) -->");

    /** One thing that the reader does, or that happens. */
    sealed interface Step {}

    record WriteFile(String path, String content) implements Step {}

    record Event(String name) implements Step {}

    /** @param place the page and the line, from 1 */
    record Run(String place, String command, List<String> printed) implements Step {}

    /** The stories of these pages, in the order in which they begin. */
    static List<Story> of(List<Path> pages) throws IOException {
        Map<String, Story> stories = new LinkedHashMap<>();
        for (Path page : pages) {
            read(page, stories);
        }
        return List.copyOf(stories.values());
    }

    private static void read(Path path, Map<String, Story> stories) throws IOException {
        List<String> page = Files.readAllLines(path);
        // blocks before the first story of a page are not run
        Story story = new Story("", new ArrayList<>());
        String file = null;
        for (int i = 0; i < page.size(); i++) {
            Matcher mark = MARK.matcher(page.get(i).strip());
            if (mark.matches()) {
                switch (mark.group(1)) {
                    case "story" -> story = stories.computeIfAbsent(mark.group(2), name -> new Story(name, new ArrayList<>()));
                    case "event" -> story.steps.add(new Event(mark.group(2)));
                    case "page" -> read(path.resolveSibling(mark.group(2)), stories);
                    default -> file = mark.group(2);
                }
            } else if (page.get(i).startsWith("```")) {
                String kind = page.get(i).substring(3);
                int end = i + 1;
                while (!page.get(end).equals("```")) {
                    end++;
                }
                List<String> block = page.subList(i + 1, end);
                if (file != null) {
                    story.steps.add(new WriteFile(file, String.join("\n", block) + "\n"));
                } else if (kind.equals("console")) {
                    story.steps.addAll(commands(block, path.getFileName(), i + 2));
                }
                file = null;
                i = end;
            }
        }
    }

    private static List<Run> commands(List<String> block, Path page, int firstLine) {
        List<Run> commands = new ArrayList<>();
        for (int i = 0; i < block.size(); i++) {
            String line = block.get(i);
            if (!line.startsWith("$ ")) {
                commands.getLast().printed.add(line);
                continue;
            }
            int begin = i;
            StringBuilder command = new StringBuilder(line.substring(2));
            while (command.charAt(command.length() - 1) == '\\') {
                command.append('\n').append(block.get(++i));
            }
            commands.add(new Run(page + ":" + (firstLine + begin), command.toString(), new ArrayList<>()));
        }
        return commands;
    }
}
