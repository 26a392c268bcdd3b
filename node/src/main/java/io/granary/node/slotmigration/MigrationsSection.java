package io.granary.node.slotmigration;

import io.granary.node.cluster.ClusterServices;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;
import io.granary.node.slotmigration.MigrationJob.Operation;

/** {@code # Migrations}: the number of running slot migrations, the results of the remembered ones, and the slots of open hand-overs. */
record MigrationsSection(JobLog jobs, ClusterServices cluster) implements InfoSection {

    @Override
    public String heading() {
        return "Migrations";
    }

    @Override
    public boolean shownByDefault() {
        return false;
    }

    @Override
    public void write(InfoWriter out) {
        out.field("slot_exports_running", jobs.running(Operation.EXPORT))
                .field("slot_imports_running", jobs.running(Operation.IMPORT))
                .field("slot_migrations_remembered", jobs.all().size())
                .field("slot_migrations_remembered_failed",
                        jobs.all().stream().filter(job -> job.state() == JobState.FAILED).count())
                .field("slots_undecided", cluster.enabled() ? cluster.diagnostics().undecided().toString() : "");
    }
}
