package io.granary.node.prometheus;

import io.granary.node.acl.Users;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.Latin1;
import java.util.Comparator;
import java.util.List;

/**
 * The requests, errors and CPU time of each user. The metrics port has no password, and tenants must not learn of each other. So
 * {@code metrics-per-user} decides who gets these metrics.
 */
public final class UserMetrics {

    /** Bounds the number of series. */
    static final int USERS_MAX = 100;

    private static final String LABEL = "user";

    /** A user's counters at one moment, because they change while they are sorted. */
    private record Row(String user, long requests, long errors, long nanos) {}

    private final Users users;
    private final ChoiceSetting readers;

    /** @param readers the directive {@code metrics-per-user} */
    public UserMetrics(Users users, ChoiceSetting readers) {
        this.users = users;
        this.readers = readers;
    }

    /**
     * The lines to append to the {@link MetricsPage}; empty if the reader may not see them.
     *
     * @param local whether the reader runs on this machine
     */
    public String text(boolean local) {
        String allowed = readers.value();
        if (allowed.equals("no") || (allowed.equals("local") && !local)) {
            return "";
        }
        List<Row> active = users.all().stream()
                .map(user -> new Row(user.name(), user.usage().requests(), user.usage().errors(), user.usage().nanos()))
                .filter(row -> row.requests > 0).sorted(Comparator.comparingLong(Row::nanos).reversed()).toList();
        Exposition page = new Exposition();
        for (Row row : active.subList(0, Math.min(active.size(), USERS_MAX))) {
            String name = Latin1.toUtf8(row.user);
            page.counter("granary_user_requests_total", "Requests of each user").add(row.requests, LABEL, name);
            page.counter("granary_user_errors_total", "Error replies to each user").add(row.errors, LABEL, name);
            page.counter("granary_user_cpu_seconds_total", "Time spent on the requests of each user").add(row.nanos / 1e9, LABEL, name);
        }
        page.gauge("granary_users_omitted", "Users without series, because " + USERS_MAX + " others have used more CPU time")
                .add(Math.max(0, active.size() - USERS_MAX));
        return page.toString();
    }
}
