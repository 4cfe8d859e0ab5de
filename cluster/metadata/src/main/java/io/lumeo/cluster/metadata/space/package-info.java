/// Space accounting.
package io.lumeo.cluster.metadata.space;
