/**
 * The contract tests of the stream API. Each test of a {@link io.daybook.proxy.contract.ClientContract} runs with the
 * direct client and with the proxy client. The other tests cover failures that occur only through proxies.
 */
package io.daybook.proxy.contract;
