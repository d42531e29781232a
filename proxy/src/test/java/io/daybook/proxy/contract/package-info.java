/**
 * The contract of the stream API. Each test of a {@link io.daybook.proxy.contract.ClientContract} runs with the direct
 * client and with the proxy client. The other tests cover what only a connection through proxies can meet.
 */
package io.daybook.proxy.contract;
