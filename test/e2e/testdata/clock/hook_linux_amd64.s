#include "textflag.h"

GLOBL original<>(SB), NOPTR, $8

// hook is clock_gettime(DI, SI), with the calling convention of C.
TEXT hook<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ  original<>(SB), AX
	TESTL DI, DI             // CLOCK_REALTIME is 0
	JZ    realtime
	JMP   AX

realtime:
	PUSHQ SI
	CALL  AX
	POPQ  SI
	MOVQ  ·offset(SB), CX
	ADDQ  CX, (SI)
	RET

// func installHook()
TEXT ·installHook(SB), NOSPLIT, $0
	MOVQ runtime·vdsoClockgettimeSym(SB), AX
	MOVQ AX, original<>(SB)
	LEAQ hook<>(SB), AX
	MOVQ AX, runtime·vdsoClockgettimeSym(SB)
	RET
