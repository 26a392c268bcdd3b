package io.granary.node.cluster;

import io.granary.node.acl.PasswordHash;
import io.granary.node.acl.User;
import io.granary.node.acl.Users;
import io.granary.node.config.Configuration;
import io.granary.node.network.Login;
import io.granary.node.system.Clock;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Derives the {@link BusKeys} from the passwords of {@code masteruser}, and of the default user if it may run CLUSTER MEET. If there are
 * none, those of the other users with that permission count. A proof is required unless any client has it without a password.
 *
 * <p>Backups and ACL LIST show the hash of a password, and members are sent {@code masterauth}. So a hash admits a peer only to a node that
 * knows none of these passwords in plaintext, and therefore has no valid {@code masterauth} to lose.
 *
 * <p>The nodes of a cluster never change their passwords at the same moment. A node therefore keeps its former passwords: those of this
 * process, and those in the shared document.
 */
public final class BusPasswords implements Supplier<BusKeys> {

    private static final String COMMAND = "cluster|meet";
    private static final int REMEMBERED_MAX = 5;
    /** Any host can open a link, and must not cause a scan of all users each time. */
    private static final long SCAN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Users users;
    private final Configuration configuration;
    private final Supplier<List<Login>> formerLogins;
    private final Clock clock;
    /** The present passwords, and then the latest former ones of this process. */
    private List<String> remembered = List.of();
    private List<User> administrators = List.of();
    private long nextScanNanos;

    public BusPasswords(Users users, Configuration configuration, Supplier<List<Login>> formerLogins, Clock clock) {
        this.users = users;
        this.configuration = configuration;
        this.formerLogins = formerLogins;
        this.clock = clock;
        nextScanNanos = clock.nanos();
    }

    @Override
    public synchronized BusKeys get() {
        Login login = Login.of(configuration);
        boolean defaultMayAdd = users.mayRun(users.defaultUser(), COMMAND);
        boolean open = users.openToAll() && defaultMayAdd;
        List<String> ofNodes = hashes(Stream.concat(
                Stream.ofNullable(users.find(login.name())), Stream.ofNullable(defaultMayAdd ? users.defaultUser() : null)));
        List<String> hashes = open || !ofNodes.isEmpty() ? ofNodes : hashes(administrators().stream());

        List<String> configured = Stream.concat(
                        Stream.of(login.password(), login.previousPassword(), configuration.text("requirepass").raw()),
                        hashes.stream().map(users::declaredPassword).filter(Objects::nonNull))
                .filter(password -> !password.isEmpty()).distinct().toList();
        remembered = Stream.concat(configured.stream(), remembered.stream()).distinct().limit((long) configured.size() + REMEMBERED_MAX)
                .toList();
        List<String> known = Stream.concat(remembered.stream(), formerLogins.get().stream().map(Login::password)).distinct().toList();
        List<String> valid = known.stream().filter(password -> hashes.contains(PasswordHash.of(password))).toList();

        List<String> current = (valid.isEmpty() ? hashes.stream().map(BusPasswords::ofHash) : valid.stream().map(BusPasswords::ofPassword))
                .toList();
        List<String> former = known.stream().filter(password -> !valid.contains(password)).map(BusPasswords::ofPassword).toList();
        List<String> asHashes = Stream.concat(hashes.stream(), known.stream().map(PasswordHash::of)).map(BusPasswords::ofHash).toList();
        List<String> offered = Stream.of(current, former, asHashes).flatMap(List::stream).distinct().limit(BusKeys.MAX).toList();
        return new BusKeys(!open && !current.isEmpty(), current, former, offered);
    }

    private List<String> hashes(Stream<User> holders) {
        return holders.filter(user -> user.rules().enabled()).flatMap(user -> users.loginRules(user).passwords().stream()).distinct()
                .toList();
    }

    private List<User> administrators() {
        if (clock.nanos() - nextScanNanos >= 0) {
            nextScanNanos = clock.nanos() + SCAN_INTERVAL_NANOS;
            administrators = users.all().stream().filter(user -> user.rules().enabled() && users.mayRun(user, COMMAND))
                    .limit(BusKeys.MAX / 2).toList();
        }
        return administrators;
    }

    private static String ofPassword(String password) {
        return "password " + password;
    }

    private static String ofHash(String hash) {
        return "hash " + hash;
    }
}
