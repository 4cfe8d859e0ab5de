package io.lumeo.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/// Marks a test that runs once per seed, with a seeded [java.util.Random] as its parameter.
///
/// Seeds are derived from the class and method names, so they are the same on every machine, and
/// appear in the display names. `-Dseed=N` runs only seed N; `-Dseeds=N` runs N seeds.
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@Tag("seeded")
@ExtendWith(SeededTestExtension.class)
public @interface SeededTest {
  /// The number of seeds, unless overridden by `-Dseeds`. `./dev test` runs only the first, and
  /// `./dev check --rest` the others.
  int seeds() default 20;

  /// The number of seeds in `./dev check --nightly`, if greater.
  int nightly() default 0;
}
