/**
 * Fuzz tests for all decoders. A {@link io.daybook.fuzz.Target} describes a decoder, its sample inputs and its allowed
 * exceptions. {@link io.daybook.fuzz.Fuzzer} mutates the samples deterministically from a seed, and
 * {@link io.daybook.fuzz.GuidedFuzz} receives coverage-guided inputs from Jazzer.
 * {@link io.daybook.fuzz.DecoderContract} runs both kinds of fuzzing as JUnit tests.
 */
package io.daybook.fuzz;
