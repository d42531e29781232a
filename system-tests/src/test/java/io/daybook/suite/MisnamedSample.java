package io.daybook.suite;

/** A top-level class with tests that Surefire does not find, for {@link SuiteRulesTest}. */
final class MisnamedSample extends SuiteRulesTest.Contract {}
