package io.granary.node.info;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A figure of the operating system. To read its file costs more than a section of INFO, so a burst of requests shares one reading. */
final class Sampled<T> {

    private record Sample<T>(T value, long nanos) {}

    private final Supplier<T> source;
    private final long ageNanosMax;
    private volatile @Nullable Sample<T> latest;

    Sampled(Supplier<T> source, long ageMsMax) {
        this.source = source;
        ageNanosMax = TimeUnit.MILLISECONDS.toNanos(ageMsMax);
    }

    T value() {
        long now = Clock.SYSTEM.nanos();
        Sample<T> sample = latest;
        if (sample == null || now - sample.nanos() > ageNanosMax) {
            sample = new Sample<>(source.get(), now);
            latest = sample;
        }
        return sample.value();
    }
}
