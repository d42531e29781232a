// Runs the commands that KafkaApplication describes with kafkajs.
const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { Kafka, ConfigResourceTypes } = require('kafkajs');

const { NAME: topic, BROKERS, AUTHORITY, PASSWORD, VALUE } = process.env;
const kafka = new Kafka({
  brokers: BROKERS.split(','),
  ssl: { ca: readFileSync(AUTHORITY) },
  sasl: { mechanism: 'scram-sha-256', username: topic, password: PASSWORD },
  logCreator: () => ({ log }) => console.error(JSON.stringify(log)),
});
const admin = kafka.admin();
const producer = kafka.producer();
const resource = { type: ConfigResourceTypes.TOPIC, name: topic };
let partitions;

const parse = (configs) => configs.split(',').map((config) => config.split('=')).map(([name, value]) => ({ name, value }));

const commands = {
  async create(count, configs) {
    partitions = Number(count);
    await admin.connect();
    await admin.createTopics({
      topics: [{ topic, numPartitions: partitions, replicationFactor: 3, configEntries: parse(configs) }],
    });
  },

  async change(count, configs) {
    partitions = Number(count);
    await admin.alterConfigs({ resources: [{ ...resource, configEntries: parse(configs) }] });
    await admin.createPartitions({ topicPartitions: [{ topic, count: partitions }] });
  },

  async describe() {
    const { resources } = await admin.describeConfigs({ resources: [resource] });
    const configs = resources[0].configEntries
      .filter((entry) => !entry.isDefault)
      .map((entry) => `${entry.configName}=${entry.configValue}`);
    const { topics } = await admin.fetchTopicMetadata({ topics: [topic] });
    console.log(`topic ${topics[0].partitions.length} ${configs.sort()}`);
  },

  async produce(from, to) {
    await producer.connect();
    let messages = [];
    for (let number = Number(from); number < Number(to); number++) {
      messages.push({ partition: number % partitions, key: `${number}`, value: VALUE });
    }
    // A retry of kafkajs omits the brokers that have responded, even if they now lead further partitions.
    while (messages.length > 0) {
      for (const { partition, baseOffset } of await producer.send({ topic, messages })) {
        messages
          .filter((message) => message.partition === partition)
          .forEach(({ key }, index) => console.log(`acknowledged ${partition} ${Number(baseOffset) + index} ${key}`));
        messages = messages.filter((message) => message.partition !== partition);
      }
    }
  },

  async consume() {
    const consumer = kafka.consumer({ groupId: topic });
    consumer.on(consumer.events.GROUP_JOIN, () => console.log('assigned'));
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || console.log(`failed ${payload.error}`));
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({
      eachBatch: async ({ batch }) => {
        for (const { offset, key, value } of batch.messages) {
          console.log(`${value.toString() === VALUE ? 'received' : 'damaged'} ${batch.partition} ${offset} ${key}`);
        }
        await sleep(1200);
      },
    });
  },
};

async function main() {
  for await (const line of createInterface({ input: process.stdin })) {
    const [command, ...words] = line.split(' ');
    await commands[command](...words);
    console.log('done');
  }
  process.exit();
}

main();
