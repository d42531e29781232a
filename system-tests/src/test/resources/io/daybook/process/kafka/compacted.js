// Prints the offset, timestamp, key and value of each record of a topic, up to its high watermark.
const { Kafka, logLevel } = require('kafkajs');

async function main(broker, topic) {
  const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100, maxBytesPerPartition: 400 });
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise((resolve, reject) => {
    const eachBatch = async ({ batch }) => {
      batch.messages.forEach((each) => console.log(`${each.offset} ${each.timestamp} ${each.key} ${each.value ?? 'NULL'}`));
      if (batch.offsetLag() === '0') resolve();
    };
    consumer.run({ eachBatch }).catch(reject);
  });
  await consumer.disconnect();
}

main(process.argv[2], process.argv[3]);
