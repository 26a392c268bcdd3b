package io.granary.node.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The syntax of {@code user-limit}: the name of a user, and then the limits to set. Otherwise as {@link MemoryGroupList}. */
public final class UserLimitList extends ListedEntries<Map<String, UserLimit>> {

    /** INFO separates figures with these characters. */
    private static final String NOT_IN_NAMES = ":,=;\"'\\";

    UserLimitList() {
        super(Map.of());
    }

    /** The limits of a value in force, by the names of the users. */
    public static Map<String, UserLimit> of(String value) {
        return new UserLimitList().inForce(value);
    }

    @Override
    List<String> texts(Map<String, UserLimit> limits) {
        return limits.values().stream().map(UserLimit::text).toList();
    }

    @Override
    Map<String, UserLimit> read(List<String> words, Map<String, UserLimit> before) throws BadValueException {
        Map<String, UserLimit> limits = new LinkedHashMap<>(before);
        for (List<String> entry : split(words)) {
            String user = entry.isEmpty() ? "" : entry.getFirst();
            if (user.isEmpty() || user.chars().anyMatch(c -> c <= ' ' || c >= 0x7f || NOT_IN_NAMES.indexOf(c) >= 0)) {
                throw new BadValueException("A limit needs the name of a user, without blanks and any of " + NOT_IN_NAMES);
            }
            if (!removes(entry)) {
                UserLimit limit = changed(entry, limits.getOrDefault(user, new UserLimit(user, 0, 0)));
                limits.put(user, limit);
                limits.values().remove(new UserLimit(user, 0, 0));
            } else if (limits.remove(user) == null) {
                throw new BadValueException("There is no limit for the user '" + user + "'");
            }
        }
        return limits;
    }

    private static UserLimit changed(List<String> entry, UserLimit before) throws BadValueException {
        int requestsPerSecond = before.requestsPerSecond();
        int clients = before.clients();
        if (entry.size() < 3 || entry.size() % 2 == 0) {
            throw new BadValueException("A limit for a user has the form: shop ops 5000 clients 100");
        }
        for (int i = 1; i < entry.size(); i += 2) {
            int number = number(entry.get(i + 1));
            switch (Latin1.lower(entry.get(i))) {
                case "ops" -> requestsPerSecond = number;
                case "clients" -> clients = number;
                default -> throw new BadValueException("Unknown limit '" + entry.get(i) + "'; a user has ops and clients");
            }
        }
        return new UserLimit(before.user(), requestsPerSecond, clients);
    }

    private static int number(String word) throws BadValueException {
        NumberText text = new NumberText(word);
        if (!text.readWhole() || text.number() < 0 || text.number() > Integer.MAX_VALUE) {
            throw new BadValueException("A limit for a user is a number from 0 on, and 0 means no limit");
        }
        return (int) text.number();
    }

    @Override
    public String shape() {
        return "user, [ops requests per second] [clients number]";
    }
}
