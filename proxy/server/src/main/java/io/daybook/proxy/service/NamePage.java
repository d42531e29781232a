package io.daybook.proxy.service;

import java.util.List;
import java.util.Optional;

/**
 * One page of a sorted list of names.
 *
 * @param names the names, in order
 * @param next the name after which the next page starts; absent if this page is known to be the last
 */
public record NamePage(List<String> names, Optional<String> next) {}
