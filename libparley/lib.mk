# Builds the shared and static libparley, which export only the symbols of libparley/parley.h.
# Both include the code they need from client/, mesh/ and proto/. `make install` installs them.
LIBPARLEY_VERSION := $(shell sed -n 's/.*define MESH_VERSION "\(.*\)".*/\1/p' mesh/version.h)
# Increment when a change breaks programs that were linked against an earlier version.
LIBPARLEY_ABI := 0
LIBPARLEY_SO := libparley.so.$(LIBPARLEY_ABI)
LIBPARLEY_PKGS := libwebsockets libuv libprotobuf-c libsodium openssl
LIBPARLEY_C := $(wildcard libparley/*.c) $(filter-out client/probe.c,$(wildcard client/*.c)) \
    $(patsubst %,mesh/%.c,net/lws os/system text/ulid text/utf8 wire/wire wire/wire_pack wire/wire_unpack) \
    $(patsubst %,mesh/base/%.c,alloc arena buf clock err id rand table)
LIBPARLEY_O := $(LIBPARLEY_C:%.c=$(B)/pic/%.o) $(B)/pic/proto/client.pack.o $(B)/pic/proto/mesh.pack.o
# The HTTP parser is either linked as a library or compiled in (see LLHTTP in the Makefile).
LIBPARLEY_O += $(LLHTTP:/usr/share/llhttp/%.c=$(B)/pic/llhttp/%.o)
LIBPARLEY_LIBS := $(if $(LLHTTP),,-lllhttp)
# objcopy cannot hide the symbols of objects that are compiled for link-time optimization.
PIC := $(filter-out -fPIE,$(HARDEN)) $(filter-out -flto%,$(USER_FLAGS)) -fPIC

libparley: $(B)/lib/$(LIBPARLEY_SO) $(B)/libparley/libparley.a

$(B)/pic/proto/%.pack.o: $(B)/proto/%.pack.c mesh/wire/wire_pack.h
	@mkdir -p $(@D)
	$(call show,CC) $(CC) $(OWN_CPPFLAGS) $(CFLAGS_$(MODE)) $(PIC) -w -c -o $@ $<

$(B)/pic/llhttp/%.o: /usr/share/llhttp/%.c
	@mkdir -p $(@D)
	$(call show,CC) $(CC) -isystem /usr/share/include/llhttp -DLLHTTP_STRICT_MODE=1 $(CFLAGS_$(MODE)) $(PIC) -w -c -o $@ $<

$(B)/pic/%.o: %.c | $(PROTO_H)
	@mkdir -p $(@D)
	$(call show,CC) $(CC) $(OWN_CPPFLAGS) $(CFLAGS_$(MODE)) $(PIC) $(WARN) -MMD -MP -c -o $@ $<

# Merge into one object and hide the internal symbols, so that even the static library cannot clash with a program's names.
$(B)/libparley/parley.o: $(LIBPARLEY_O)
	@mkdir -p $(@D)
	$(call show,LD) $(CC) -r -nostdlib -o $@ $^
	$(Q)$(OBJCOPY) --wildcard --keep-global-symbol='parley_*' $@

$(B)/libparley/libparley.a: $(B)/libparley/parley.o
	@rm -f $@
	$(call show,AR) $(AR) rcs $@ $^

$(B)/lib/$(LIBPARLEY_SO): $(B)/libparley/parley.o libparley/libparley.map
	@mkdir -p $(@D)
	$(call show,LD) $(CC) -shared $(call without_pie,$(LDFLAGS_$(MODE)) $(CFLAGS) $(LDFLAGS)) $(if $(filter asan,$(MODE)),,-Wl$(,)--no-undefined) \
	    -Wl,-soname,$(LIBPARLEY_SO) -Wl,--version-script=libparley/libparley.map -o $@ $< $(shell $(PKG_CONFIG) --libs $(LIBPARLEY_PKGS)) $(LIBPARLEY_LIBS)

install-lib: libparley
	install -D -m 0644 libparley/parley.h $(DESTDIR)$(PREFIX)/include/parley.h
	install -D -m 0644 $(B)/lib/$(LIBPARLEY_SO) $(DESTDIR)$(LIBDIR)/libparley.so.$(LIBPARLEY_VERSION)
	ln -sf libparley.so.$(LIBPARLEY_VERSION) $(DESTDIR)$(LIBDIR)/$(LIBPARLEY_SO)
	ln -sf $(LIBPARLEY_SO) $(DESTDIR)$(LIBDIR)/libparley.so
	install -m 0644 $(B)/libparley/libparley.a $(DESTDIR)$(LIBDIR)/libparley.a
	install -d $(DESTDIR)$(LIBDIR)/pkgconfig
	sed 's#=PREFIX#=$(PREFIX)#; s#LIBDIR#$(LIBDIR)#; s#VERSION#$(LIBPARLEY_VERSION)#; s#LLHTTP#$(LIBPARLEY_LIBS)#' libparley/libparley.pc.in \
	    > $(DESTDIR)$(LIBDIR)/pkgconfig/libparley.pc
	install -D -m 0644 proto/client.proto $(DESTDIR)$(PREFIX)/share/parley/client.proto
	install -D -m 0644 libparley/libparley.3 $(DESTDIR)$(PREFIX)/share/man/man3/libparley.3
	case '$(DESTDIR)$(PREFIX)' in /usr | /usr/local) ldconfig ;; esac # refresh the dynamic linker's cache

, := ,
.PHONY: libparley install-lib
