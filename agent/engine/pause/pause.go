package pause

import (
	"debug/elf"
	"encoding/binary"
	"fmt"
)

// Program returns the executable for a GOARCH.
func Program(arch string) ([]byte, error) {
	switch arch {
	case "amd64":
		return executable(elf.EM_X86_64, []byte{
			0xb8, 34, 0, 0, 0, // mov eax, SYS_pause
			0x0f, 0x05, // syscall
			0xeb, 0xf7, // jmp to the start
		})
	case "arm64": // it has no SYS_pause
		return executable(elf.EM_AARCH64, []uint32{
			0xd2800000, 0xd2800001, 0xd2800002, 0xd2800003, // mov x0 to x3, 0
			0xd2800928, // mov x8, SYS_ppoll
			0xd4000001, // svc 0
			0x17fffffa, // b to the start
		})
	}
	return nil, fmt.Errorf("architecture %s is not supported", arch)
}

// executable returns an ELF file with one segment, which maps the whole file.
func executable(machine elf.Machine, code any) (file []byte, err error) {
	const address, headerBytes, segmentBytes = 0x400000, 64, 56
	size := uint64(headerBytes + segmentBytes + binary.Size(code))
	header := elf.Header64{
		Ident: [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:  uint16(elf.ET_EXEC), Machine: uint16(machine), Version: uint32(elf.EV_CURRENT),
		Entry: address + headerBytes + segmentBytes, Phoff: headerBytes, Ehsize: headerBytes, Phentsize: segmentBytes, Phnum: 1,
	}
	segment := elf.Prog64{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Vaddr: address, Paddr: address,
		Filesz: size, Memsz: size, Align: 64 << 10}
	for _, part := range []any{header, segment, code} {
		if file, err = binary.Append(file, binary.LittleEndian, part); err != nil {
			return nil, err
		}
	}
	return file, nil
}
