package io.daybook.fuzz;

import io.daybook.ledger.metadata.MetadataTargets;
import io.daybook.ledger.protocol.WireTargets;
import io.daybook.ledger.transport.FrameTargets;
import java.util.ArrayList;
import java.util.List;

/** The fuzz targets of the ledger-core module. */
public final class LedgerTargets implements Targets {

    @Override
    public List<Target> all() {
        List<Target> all = new ArrayList<>(WireTargets.all());
        all.addAll(FrameTargets.all());
        all.addAll(DigestTargets.all());
        all.addAll(MetadataTargets.all());
        all.addAll(ConfigTargets.all());
        return all;
    }
}
