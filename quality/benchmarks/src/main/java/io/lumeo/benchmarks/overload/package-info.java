/// A cluster whose links or disks are slower than its clients. The integration tests use it too.
@NullMarked
package io.lumeo.benchmarks.overload;

import org.jspecify.annotations.NullMarked;
