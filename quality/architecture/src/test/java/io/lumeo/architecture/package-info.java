/// Tests that enforce ARCHITECTURE.md: dependency rules and coding conventions that the compiler
/// does not check.
@NullMarked
package io.lumeo.architecture;

import org.jspecify.annotations.NullMarked;
