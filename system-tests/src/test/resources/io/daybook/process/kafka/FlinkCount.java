import java.util.List;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Numbers the records of the topic "flink-in" and writes them to "flink-out". The job fails once, after a checkpoint
 * that includes 100 records. The argument is the broker.
 */
public final class FlinkCount implements MapFunction<String, String>, CheckpointedFunction, CheckpointListener {
    private transient ListState<Long> state;
    private long count;
    private long failAfterCheckpoint = Long.MAX_VALUE;
    private boolean restored;

    public static void main(String[] args) throws Exception {
        KafkaSource<String> source = KafkaSource.<String>builder()
                .setBootstrapServers(args[0])
                .setTopics("flink-in")
                .setGroupId("flink")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        KafkaSink<String> sink = KafkaSink.<String>builder()
                .setBootstrapServers(args[0])
                .setDeliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
                .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                        .setTopic("flink-out")
                        .setValueSerializationSchema(new SimpleStringSchema())
                        .build())
                .build();
        StreamExecutionEnvironment flink = StreamExecutionEnvironment.createLocalEnvironment(1);
        flink.enableCheckpointing(500);
        flink.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .map(new FlinkCount())
                .sinkTo(sink);
        flink.execute();
    }

    @Override
    public String map(String record) {
        return ++count + ":" + record;
    }

    @Override
    public void initializeState(FunctionInitializationContext context) throws Exception {
        state = context.getOperatorStateStore().getListState(new ListStateDescriptor<>("count", Long.class));
        restored = context.isRestored();
        if (restored) {
            count = state.get().iterator().next();
            System.out.println("restored " + count);
        }
    }

    @Override
    public void snapshotState(FunctionSnapshotContext context) throws Exception {
        state.update(List.of(count));
        if (!restored && count == 100) {
            failAfterCheckpoint = Math.min(failAfterCheckpoint, context.getCheckpointId());
        }
    }

    @Override
    public void notifyCheckpointComplete(long checkpoint) {
        if (checkpoint >= failAfterCheckpoint) {
            throw new IllegalStateException("the planned failure");
        }
    }
}
