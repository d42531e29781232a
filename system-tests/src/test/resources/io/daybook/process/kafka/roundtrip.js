// Creates a topic, produces to it with gzip, consumes in a group, and prints the records and the committed offsets.
const { Kafka, CompressionTypes, logLevel } = require('kafkajs');

async function main(broker) {
  const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING });
  const admin = kafka.admin();
  await admin.createTopics({ topics: [{ topic: 'node', numPartitions: 2 }] });

  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  const messages = [0, 1, 2, 3].map((i) => ({ partition: i % 2, key: `k${i}`, value: `v${i}`, headers: { h: `${i}` } }));
  await producer.send({ topic: 'node', compression: CompressionTypes.GZIP, messages });

  const consumer = kafka.consumer({ groupId: 'node-group', maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic: 'node', fromBeginning: true });
  const lines = [];
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ partition, message }) => {
      lines.push(`${partition} ${message.offset} ${message.key} ${message.value} ${message.headers.h}`);
      if (lines.length === messages.length) resolve();
    };
    consumer.run({ eachMessage }).catch(reject);
  });
  await consumer.disconnect();

  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'node-group', topics: ['node'] });
  console.log(lines.sort().join('\n'));
  console.log(`committed ${partitions.map((partition) => partition.offset)}`);
  await Promise.all([producer.disconnect(), admin.disconnect()]);
}

main(process.argv[2]);
