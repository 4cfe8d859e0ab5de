package io.lumeo.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/// Marks a test that runs only in `./dev check --nightly` or when selected by name.
///
/// Use it for slow tests that extend regular coverage, such as exhaustive runs or a second LVM
/// version or database. Each must be listed in `docs/design/testing.md`.
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag("nightly")
public @interface Nightly {}
