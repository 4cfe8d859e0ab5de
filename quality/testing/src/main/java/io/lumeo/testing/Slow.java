package io.lumeo.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/// Marks a test that `./dev test` runs only when it is selected by name. `./dev check` runs it, and
/// counts its coverage.
///
/// Use it for a test of several seconds or more whose subject also has faster tests, and for one
/// that runs a program which only `./dev check` installs, such as `qemu-img`.
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag("slow")
public @interface Slow {}
