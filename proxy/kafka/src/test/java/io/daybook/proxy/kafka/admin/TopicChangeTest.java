package io.daybook.proxy.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.ArchiveSupport;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicConfig.Cleanup;
import io.daybook.namespace.TopicInfo;
import io.daybook.proxy.kafka.admin.TopicChange.Edit;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.junit.jupiter.api.Test;

class TopicChangeTest {
    private static final Retention WEEK = Retention.of(Duration.ofDays(7));
    private static final Retention GIGABYTE = Retention.of(DataSize.parse("1GiB"));

    private static TopicConfig table(Retention retention, Cleanup cleanup) {
        return new TopicConfig(StreamConfig.DEFAULT.withRetention(retention), cleanup).withCompacted(true);
    }

    private static TopicConfig apply(TopicChange change, TopicConfig topic, Retention defaults) {
        TopicInfo info =
                new TopicInfo("t", topic, List.of(new TopicInfo.Partition(0, "t", new StreamId(1), null, topic)));
        TopicConfig defaultConfig = TopicConfig.ofDefaults(StreamConfig.DEFAULT.withRetention(defaults));
        return change.plan(info, new TopicDefaults(defaultConfig, ArchiveSupport.NO_ARCHIVE, true))
                .apply(topic);
    }

    @Test
    void refusesAlterConfigsThatGivesATableTheDefaultAge() {
        TopicConfig table = table(GIGABYTE, Cleanup.DELETE).withDeclared("retention.ms", "-1");
        TopicChange omitsAge = TopicChange.replacing(List.of(new Edit("retention.bytes", OpType.SET, "5000000000")));

        assertThatThrownBy(() -> apply(omitsAge, table, WEEK))
                .hasMessageContainingAll("omitting retention.ms", "deletes keys");
    }

    @Test
    void deletingAConfigThatIsNotSetLeavesASuspendedRetentionAsItIs() {
        TopicChange deletesSize = TopicChange.of(List.of(new Edit("retention.bytes", OpType.DELETE, null)));

        TopicConfig next = apply(deletesSize, table(WEEK, Cleanup.COMPACT), WEEK.withSizeMax(GIGABYTE.sizeMax()));

        assertThat(next.stream().retention()).isEqualTo(WEEK);
    }
}
