package io.lumeo.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/// A test that runs in `./dev check --nightly`, or when it is asked for by name.
///
/// It is for slow tests that deepen what every check proves: on a second LVM or database, or
/// exhaustively. `docs/design/testing.md` must list each.
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag("nightly")
public @interface Nightly {}
