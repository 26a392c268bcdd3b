package io.granary.node.endurance.feature;

import io.granary.node.embedded.NodePorts;
import io.granary.node.simulation.Simulation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The table of all features. {@code ContinuousBackupStepsTest} in {@code tools} has one more, because backups belong to that module.
 */
public final class Features {

    /** So many seeds in a row, from 1 on, play each feature once. With all features in one play, each has too little of the processor. */
    public static final int SEEDS_FOR_ALL = 2;

    private static final int FEW_MAX = 4;
    private static final int PLAYS_PER_FULL_CACHE = 3;
    private static final int PLAYS_PER_MOVING_MEMORY = 4;
    private static final int PLAYS_PER_LONG_STRING = 2;
    private static final int PLAYS_PER_COMPRESSION = 2;

    private Features() {}

    /** The web service of {@link Sources} needs real threads. */
    private static List<Feature> all() {
        return Stream.concat(withoutRealThreads().stream(), Stream.of(new Sources())).toList();
    }

    private static List<Feature> withoutRealThreads() {
        int standalonePort = NodePorts.next();
        return List.of(
                new AcknowledgedWrites(),
                new ClusterSearch(),
                new Databases(),
                new FollowedServer(FollowedServer.LAST),
                new Histories(),
                new MemoryGroups(),
                new MigratedKeys(),
                new MovingMemory(Safety.ACKNOWLEDGED),
                new NewerTypes(),
                new PubSub(),
                new RepeatedRequests(),
                new Search(standalonePort),
                new ShardChannels(),
                new SharedState(),
                new Sketches(),
                new StandaloneChannels(standalonePort),
                new StandalonePort(standalonePort),
                new StandaloneScans(standalonePort),
                new StandaloneScripts(standalonePort),
                new TimeSeries(),
                new Tracking(),
                new WholeScripts(),
                new WordsAndVectors(),
                new Zones());
    }

    /** The cluster itself follows a server, so that no other client can write. */
    public static List<Feature> following() {
        return List.of(new FollowedServer(0));
    }

    /** The cluster follows a server, and takes over from it. */
    public static List<Feature> takingOver() {
        return List.of(new TakenOverServer());
    }

    /** An operator flushes nodes, and undoes that. */
    public static List<Feature> undoing() {
        return List.of(new UndoneFlushes());
    }

    /** Nodes run out of memory for a while. */
    public static List<Feature> shortOfMemory() {
        Load load = new Load(List.of("{a}", "{b}"), Safety.ACKNOWLEDGED, false);
        return List.of(new MemoryShortages(), new VersionedValues(load), new KeysWrittenOnce(load));
    }

    /** Only the clients of histories, which then have the whole processor. */
    public static List<Feature> histories() {
        return List.of(new Histories());
    }

    /**
     * What most applications do, in one to three slots. These features know which writes may be lost, and need no particular node.
     *
     * @param quorum whether the cluster has a write quorum
     */
    public static List<Feature> production(Safety safety, boolean quorum, RandomGenerator random) {
        boolean evicts = random.nextInt(PLAYS_PER_FULL_CACHE) == 0;
        List<String> tags = new ArrayList<>(List.of("{a}", "{b}", "{c}"));
        Collections.shuffle(tags, random);
        Load load = new Load(tags.subList(0, evicts ? 1 : 1 + random.nextInt(tags.size())), safety, evicts);
        List<Feature> chosen = new ArrayList<>(List.of(new VersionedValues(load), new KeysWrittenOnce(load),
                new ReplacedPrimaries(quorum)));
        Stream.of(new ExpiringKeys(load), new Queues(load)).filter(_ -> random.nextBoolean()).forEach(chosen::add);
        if (evicts) {
            chosen.add(new FullCache(load, random));
        } else if (random.nextInt(PLAYS_PER_MOVING_MEMORY) == 0) {
            chosen.add(new MovingMemory(safety));
        } else if (random.nextInt(PLAYS_PER_LONG_STRING) == 0) {
            chosen.add(new LongString(safety));
        }
        // the entries of a full cache consist of zeros, and would never fill it
        if (!evicts && Simulation.seed() % PLAYS_PER_COMPRESSION != 0) {
            chosen.add(new CompressedValues());
        }
        chosen.add(new TightMemory());
        // its check comes last, because it waits until all expired keys are deleted
        chosen.add(new RandomCommands(load));
        String named = System.getProperty("granary.features");
        return named == null ? chosen : named(chosen, named);
    }

    /** The features of a seed, or the features that {@code -Dgranary.features=Databases,NewerTypes} names. */
    public static List<Feature> some(long seed) {
        List<Feature> all = all();
        String named = System.getProperty("granary.features");
        List<Feature> chosen = named == null ? share(all, seed) : named(all, named);
        all.stream().filter(feature -> !chosen.contains(feature)).forEach(Feature::close);
        return chosen;
    }

    /** A few features for a simulation, or the features that {@code -Dgranary.features} names, and always {@link RestingKeys}. */
    public static List<Feature> few(RandomGenerator random) {
        List<Feature> all = new ArrayList<>(withoutRealThreads());
        Collections.shuffle(all, random);
        String named = System.getProperty("granary.features");
        List<Feature> chosen = named == null ? all.subList(0, random.nextInt(FEW_MAX) + 1) : named(all, named);
        return Stream.concat(chosen.stream(), Stream.of(new RestingKeys())).toList();
    }

    private static List<Feature> share(List<Feature> all, long seed) {
        List<Feature> shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, new SplittableRandom(Math.floorDiv(seed - 1, SEEDS_FOR_ALL)));
        int share = Math.floorMod(seed - 1, SEEDS_FOR_ALL);
        return shuffled.subList(all.size() * share / SEEDS_FOR_ALL, all.size() * (share + 1) / SEEDS_FOR_ALL);
    }

    private static List<Feature> named(List<Feature> all, String names) {
        return Arrays.stream(names.split(",")).map(name -> all.stream().filter(each -> each.getClass().getSimpleName().equals(name))
                .findFirst().orElseThrow(() -> new IllegalArgumentException("there is no feature " + name))).toList();
    }
}
