/// Erasure-coded stripes.
package io.lumeo.cluster.metadata.stripes;
